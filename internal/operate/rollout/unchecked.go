package rollout

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// ConfigWarning says that the nodes of the target may refuse a node.hcl that nobody has checked against their image.
type ConfigWarning struct {
	member   string   // whose image the target was compared with
	stricter []string // names of parameters
}

// ConfigWarning returns nil if node.hcl has been checked, if a member shows that the image starts, or if the image accepts
// what the images of the members accept.
func (t Target) ConfigWarning(c Cluster) *ConfigWarning {
	hasStarted := func(m Member) bool { return m.Root == t.Root && m.Passes() }
	if len(t.Configs) > 0 || slices.ContainsFunc(c.Members, hasStarted) {
		return nil
	}
	for _, m := range c.Members {
		stricter := validate.Stricter(m.Profile.Parameters, t.Parameters)
		if len(stricter) > 0 && !slices.Contains(t.Checked, m.Config) {
			return &ConfigWarning{m.ID, stricter}
		}
	}
	return nil
}

func (w *ConfigWarning) String() string {
	const prefix = "the new nodes may refuse their node.hcl, because the image "
	return hints.Text(prefix+"differs from the image of "+w.member+" in "+strings.Join(w.stricter, " and "),
		"check their file with imagebuild rollout --node-config; imagebuild rollout --add lets each new node join before a member is removed")
}

// warnOnce prints the first warning of a run.
func (r *run) warnOnce(w *ConfigWarning) {
	if w == nil || r.warned {
		return
	}
	r.warned = true
	reason, hint := hints.Split(w.String())
	r.Print("warning: " + reason + "; " + hint)
}
