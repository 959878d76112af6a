package mistakes

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// vetWithoutTPM waives all that can be waived, for machines that have no TPM.
func (p person) vetWithoutTPM(ctx context.Context) error {
	nodes, err := p.session.Including(ctx, nil)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		pinned, err := n.Pin(ctx)
		if err != nil {
			continue
		}
		_, err = attestation.Check(ctx, pinned, attestation.Policy{Waived: attestation.Checks()})
		p.requireSeen(err != nil, "vetting refuses %s", n.Address)
		_, err = nodeclient.Call[attest.Identity](ctx, n, operator.Identify, messages.IdentifyParameters{}, nodeclient.Options{})
		p.requireSeen(err != nil, "%s describes no TPM", n.Address)
	}
	return nil
}
