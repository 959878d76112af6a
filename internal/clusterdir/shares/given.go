package shares

import (
	"context"
	"encoding/base64"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// KeepGiven deposits the share of --share, encrypted to the user's key, so that it need not be given again. Call it when
// the servers have not refused that share. It only warns of a failure.
func (k *Keeper) KeepGiven(ctx context.Context) {
	if k.holder.Given == nil || k.holder.Unchecked || k.person().Key == "" || !k.NodesTakeDeposits() {
		return
	}
	if err := k.keepGiven(ctx); err != nil {
		k.holder.Say("warning: your share was not stored for the next time: " + operator.ErrorOf(err).Message)
	}
}

func (k *Keeper) keepGiven(ctx context.Context) error {
	cluster, seal, err := k.findData(ctx)
	if err != nil {
		return err
	}
	given, secret, err := k.holder.GivenShare(cluster, seal.Data)
	if err != nil {
		return err
	}
	k.learn(keyshares.CopyOf(given, keyshares.Proof{}), onThisComputer)
	if !given.IsStorable() {
		if err := k.encryptTyped(cluster, seal, secret); err != nil {
			return err
		}
	}
	k.renewProofs()
	return k.Deposit(ctx)
}

// findData asks anew, because a node that the share has just unsealed had no data before.
func (k *Keeper) findData(ctx context.Context) (cluster string, _ messages.Seal, _ error) {
	for _, n := range append(k.view.Select(clusterdir.Node.IsActive), k.view.Nodes...) {
		seal, err := readSeal(ctx, n)
		if err == nil && seal.Data.Digest != "" {
			return n.Status.Cluster, seal, nil
		}
	}
	return "", messages.Seal{}, errors.New("no node has the cluster's data yet")
}

// encryptTyped uses the envelope of the node that has made the share, if there is one, because that shows a mistake.
func (k *Keeper) encryptTyped(cluster string, seal messages.Seal, input []byte) error {
	raw, err := keyshares.Decode(input)
	if err != nil {
		return err
	}
	defer clear(raw)
	secret := base64.StdEncoding.AppendEncode(nil, raw)
	defer clear(secret)

	me := k.person()
	all := k.setFor(seal.Data)
	earlier := all.of(all.ownerName(me))
	isSame := len(earlier) > 0 && earlier[0].Accepts(keyshares.Receipt(secret))
	e := typedEnvelope(cluster, me.Name, seal)
	switch {
	case isSame && len(earlier.forKey(me.Key)) > 0:
		return nil
	case isSame:
		e = earlier[0].Envelope
	case len(earlier) > 0 && !earlier[0].IsTyped():
		return errors.New("it is not the share that the cluster has made for " + me.Name)
	}
	e.Recipient = me.Key
	e, err = e.Encrypt(secret)
	if err != nil {
		return err
	}
	k.learn(keyshares.CopyOf(e, keyshares.Proof{}), onNode) // It takes the place of a mistyped share there.
	k.holder.Say("Storing your share, encrypted to your key, so that you need not type it again.")
	return nil
}

func typedEnvelope(cluster, owner string, seal messages.Seal) keyshares.Envelope {
	e := keyshares.Envelope{Cluster: cluster, What: "share " + owner, Kind: keyshares.RecoveryKey,
		Threshold: seal.Tally.Required, Ceremony: seal.Data.Rekey, Made: time.Now().UTC()}
	if seal.Data.Shamir {
		e.Kind = keyshares.UnsealKey
	}
	if e.Ceremony == "" {
		e.Storage = seal.Data.Digest
	}
	return e
}
