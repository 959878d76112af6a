package shares

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// maxBatch leaves room for the rest of a request.
const maxBatch = operator.MaxRequest / 2

func readSeal(ctx context.Context, n clusterdir.Node) (messages.Seal, error) {
	return nodeclient.Call[messages.Seal](ctx, n.Node, operator.Seal, messages.SealParameters{Data: true}, nodeclient.Options{})
}

func (k *Keeper) download(ctx context.Context, n clusterdir.Node) error {
	if len(k.unknownDeposits(n)) > 0 {
		if err := k.downloadDeposits(ctx, n); err != nil {
			return err
		}
	}
	if len(k.unknownOutstanding(n)) == 0 {
		return nil
	}
	pending, err := holder.Outstanding(ctx, []*nodeclient.Node{n.Node})
	for _, p := range pending {
		c := keyshares.CopyOf(p.Envelope, keyshares.Proof{})
		c.Unfetched = true
		k.learn(c, onNode)
	}
	return err
}

func (k *Keeper) downloadDeposits(ctx context.Context, n clusterdir.Node) error {
	count := 0
	take := func(item json.RawMessage) error {
		count++
		var d messages.Deposit
		if err := json.Unmarshal(item, &d); err != nil || count > keyshares.MaxDeposits {
			return errors.New("the node has sent something else than its encrypted shares")
		}
		c, err := d.Copy()
		if err != nil {
			return err
		}
		k.learn(c, onNode)
		return nil
	}
	_, err := nodeclient.Call[struct{}](ctx, n.Node, operator.Deposits, nil, nodeclient.Options{Item: take})
	return err
}

// lackedBy returns the copies whose envelopes or proofs a node needs.
func (k *Keeper) lackedBy(n clusterdir.Node) set {
	if !takesDeposits(n) || !hasRole(k.run, operator.Holder) {
		return nil
	}
	listed := map[string]keyshares.Proof{}
	for _, d := range n.Status.Shares.Deposits {
		listed[d.ID] = d.Proof
	}
	return set(k.known.accepted()).where(func(c keyshares.Copy) bool {
		p, isListed := listed[c.ID()]
		keepsOtherVersion := isListed && p.Fingerprint != c.Fingerprint
		return !isUpToDate(p, c) && !keepsOtherVersion && !slices.Contains(k.deposited[n.Address], c.Proof)
	})
}

// Deposit gives each node the envelopes and proofs that it lacks. It fails only if all nodes that take deposits fail.
func (k *Keeper) Deposit(ctx context.Context) error {
	nodes := k.view.Select(takesDeposits)
	if len(nodes) == 0 {
		return nil
	}
	lacking := map[*nodeclient.Node]set{}
	for _, n := range nodes {
		lacking[n.Node] = k.lackedBy(n)
	}
	send := func(ctx context.Context, n *nodeclient.Node) (struct{}, error) {
		return struct{}{}, upload(ctx, n, lacking[n])
	}
	var failures []error
	for _, o := range nodeclient.Each(ctx, clusterdir.Clients(nodes), send) {
		if o.Err != nil {
			failures = append(failures, fmt.Errorf("store the encrypted shares on %s: %s", o.Node.Address, operator.ErrorOf(o.Err).Message))
			continue
		}
		for _, c := range lacking[o.Node] {
			k.deposited[o.Node.Address] = append(k.deposited[o.Node.Address], c.Proof)
			k.learn(c, onNode)
		}
	}
	if len(failures) == len(nodes) {
		return errors.Join(failures...)
	}
	k.warn(errors.Join(failures...))
	return nil
}

func upload(ctx context.Context, n *nodeclient.Node, copies set) error {
	var batch messages.DepositParameters
	size := 0
	for i, c := range copies {
		d, err := messages.DepositOf(c)
		if err != nil {
			return err
		}
		batch.Shares = append(batch.Shares, d)
		size += len(d.Envelope)
		if size < maxBatch && i < len(copies)-1 {
			continue
		}
		if _, err := nodeclient.Call[struct{}](ctx, n, operator.Deposit, batch, nodeclient.Options{}); err != nil {
			return err
		}
		batch.Shares = nil
		size = 0
	}
	return nil
}

// beforeReceipt puts all new shares on all nodes, so that neither this computer nor one machine has the only copy.
func (k *Keeper) beforeReceipt(ctx context.Context, pending []holder.PendingShare) error {
	for _, p := range pending {
		c := keyshares.CopyOf(p.Envelope, keyshares.Proof{})
		k.learn(c, onNode)
		if k.known.lastProof(p.Envelope).IsZero() && k.holder.Opens(p.Envelope) {
			k.known.prove(c)
		}
	}
	return k.Deposit(ctx)
}
