package clusterdir

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// SayNoShare reports why a node has not got this person's key share. The remedies need flags of unseal, so it refers to
// that command.
func (r *Run) SayNoShare(n Node, err error) {
	reason, _ := hints.Split(err.Error())
	r.Say(fmt.Sprintf("%s gets no share from you: %s. For the remedy, run: %s", n.Name, reason, r.Dir.Command("unseal", "--node", n.Address)))
}
