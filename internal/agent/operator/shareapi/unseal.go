package shareapi

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// giversPath contains [givers], because the server only counts the shares.
const giversPath = keyshares.RunDirectory + "/unseal.json"

type givers struct {
	Nonce string   `json:"nonce"`
	Names []string `json:"names"`
}

func (n *Node) seal(ctx context.Context, _ *worker.Call, p messages.SealParameters) (messages.Seal, error) {
	j, err := n.Joiner()
	if err != nil {
		return messages.Seal{}, refused(err)
	}
	u, err := keyshares.ReadUnsealing(ctx, j.Server())
	if err != nil {
		return messages.Seal{}, refused(err)
	}
	s := n.describe(u)
	if j.Identity.Auth != nil {
		s.LoginMount = j.Identity.Auth.Mount
	}
	if p.Candidates {
		s.Candidates = j.Candidates(ctx)
	}
	if p.Data {
		s.Data, err = n.readKeys(ctx)
		if err != nil {
			s.DataProblem = hints.Render(err)
		}
	}
	return s, nil
}

func (n *Node) describe(u keyshares.Unsealing) messages.Seal {
	s := messages.SealOf(u)
	var g givers
	content, err := text.ReadFile(n.path(giversPath))
	if err == nil && json.Unmarshal(content, &g) == nil && g.Nonce == u.Nonce {
		s.Tally.Given = g.Names
	}
	return s
}

func (n *Node) unseal(ctx context.Context, call *worker.Call, p messages.UnsealParameters) (messages.Seal, error) {
	defer clear(p.Secret)
	j, err := n.Joiner()
	if err != nil {
		return messages.Seal{}, refused(err)
	}
	u, err := keyshares.Unseal(ctx, j.Server(), p.Secret, p.Migrate)
	if err != nil {
		return messages.Seal{}, err
	}
	call.Log.Info("passed a share to the server", "holder", p.Holder)
	s := n.describe(u)
	if !u.Sealed {
		return s, nil
	}
	s.Tally.Given = withName(s.Tally.Given, p.Holder)
	if err := n.writeJSON(giversPath, givers{u.Nonce, s.Tally.Given}); err != nil {
		call.Log.Warn("cannot record who has given a share", "error", err)
	}
	return s, nil
}

func withName(names []string, name string) []string {
	if name == "" || slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
