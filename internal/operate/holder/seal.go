package holder

import (
	"context"
	"crypto/tls"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/vault"
)

// A node of an earlier release has no operations for holders, so these functions turn to its server's own API.

func readSeal(ctx context.Context, n *nodeclient.Node, p messages.SealParameters) (messages.Seal, error) {
	return nodeclient.Call[messages.Seal](ctx, n, operator.Seal, p, nodeclient.Options{})
}

func (r *Recipient) readSeal(ctx context.Context) (messages.Seal, error) {
	seal, err := readSeal(ctx, r.Node, messages.SealParameters{Data: true})
	if !isEarlierRelease(err) {
		return seal, err
	}
	address, transport, err := r.ServerEndpoint(r.Status.APIAddr, &tls.Certificate{})
	if err != nil {
		return seal, err
	}
	r.direct = vault.New(vault.Options{Address: address, Transport: transport, Timeout: time.Minute})
	u, err := keyshares.ReadUnsealing(ctx, r.direct)
	if err != nil {
		return seal, hints.With(fmt.Errorf("the node's image is from a release before 0.4.0, and %w", err),
			"run the command on a machine that is among the node's firewall.api_clients")
	}
	seal = messages.SealOf(u)
	seal.DataProblem = "its image is from a release before 0.4.0"
	return seal, nil
}

func (r *Recipient) unseal(ctx context.Context, p messages.UnsealParameters) (messages.Seal, error) {
	if r.direct == nil {
		return entrust[messages.Seal](ctx, r, operator.Unseal, p, nodeclient.Options{Expect: r.Status.Node})
	}
	u, err := keyshares.Unseal(ctx, r.direct, p.Secret, p.Migrate)
	return messages.SealOf(u), err
}

func (h *Holder) warnOfUnknownData(address string, seal messages.Seal) {
	if seal.DataProblem != "" {
		h.say("%s cannot say which shares it requires, so a wrong one would not be noticed at once: %s", address, seal.DataProblem)
	}
}

// recount returns the shares that the server has collected now.
func (r *Recipient) recount(ctx context.Context) (messages.Seal, error) {
	if r.direct == nil {
		return readSeal(ctx, r.Node, messages.SealParameters{})
	}
	u, err := keyshares.ReadUnsealing(ctx, r.direct)
	return messages.SealOf(u), err
}
