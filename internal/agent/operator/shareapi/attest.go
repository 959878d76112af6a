package shareapi

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
)

func (n *Node) attest(ctx context.Context, call *worker.Call, p messages.AttestParameters) (messages.Attestation, error) {
	nonce, err := attest.ParseNonce(p.Nonce)
	if err != nil {
		return messages.Attestation{}, operator.Errorf(operator.Malformed, "", "%w", err)
	}
	if n.Quote == nil {
		return messages.Attestation{}, nil
	}
	document, err := n.Quote(ctx, nonce, attest.Binding(call.NodeKey))
	return messages.Attestation{Document: document}, err
}

func (n *Node) identify(ctx context.Context, _ *worker.Call, p messages.IdentifyParameters) (attest.Identity, error) {
	if n.Identify == nil {
		return attest.Identity{}, operator.Errorf(operator.Refused, "", "the machine has no TPM")
	}
	return n.Identify(ctx, p.Challenge)
}
