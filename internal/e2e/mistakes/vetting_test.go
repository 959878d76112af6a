package mistakes

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/client"
	"github.com/strongroom/strongroom/internal/operate/vetting"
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
		_, err = vetting.Check(ctx, pinned, vetting.Policy{Waived: vetting.Checks()})
		p.requireSeen(err != nil, "vetting refuses %s", n.Address)
		_, err = client.Call[attest.Identity](ctx, n, operator.Identify, messages.IdentifyParameters{}, client.Options{})
		p.requireSeen(err != nil, "%s describes no TPM", n.Address)
	}
	return nil
}
