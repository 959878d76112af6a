package clusterdir

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// SayStillSealed reports why this person's key share has not unsealed a node. The remedies need flags of unseal, so it
// refers to that command.
func (r *Run) SayStillSealed(n Node, err error) {
	r.Say(explainStillSealed(n.Name, err, r.Dir.Command("unseal", "--node", n.Name)))
}

func explainStillSealed(name string, err error, unseal string) string {
	if errors.Is(err, operator.ErrStillSealed) {
		return fmt.Sprintf("%s has enough shares, and stays sealed until it has received the cluster's data. If that does not end, run: %s", name, unseal)
	}
	return fmt.Sprintf("%s gets no share from you: %s. For the remedy, run: %s", name, hints.Line(err), unseal)
}
