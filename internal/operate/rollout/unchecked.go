package rollout

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// ConfigWarning says that the nodes of the target may refuse a node.hcl that nobody has checked against their image.
// It returns nil if node.hcl has been checked, if a member shows that the image starts, or if the image accepts
// what the images of the members accept.
func (t Target) ConfigWarning(c Cluster) error {
	hasStarted := func(m Member) bool { return m.Root == t.Root && m.Passes() }
	if len(t.Configs) > 0 || slices.ContainsFunc(c.Members, hasStarted) {
		return nil
	}
	for _, m := range c.Members {
		stricter := validate.Stricter(m.Profile.Parameters, t.Parameters)
		if len(stricter) > 0 && !slices.Contains(t.Checked, m.Config) {
			return configWarning(m.ID, stricter)
		}
	}
	return nil
}

func configWarning(member string, stricter []string) error {
	const reason = "the new nodes may refuse their node.hcl, because the image differs from the image of %s in %s"
	return hints.With(fmt.Errorf(reason, member, strings.Join(stricter, " and ")),
		"check their file with imagebuild rollout --node-config; imagebuild rollout --add lets each new node join before a member is removed")
}

// warnOnce prints the first warning of a run.
func (r *run) warnOnce(w error) {
	if w == nil || r.warned {
		return
	}
	r.warned = true
	r.Print("warning: " + hints.Line(w) + "; " + hints.Of(w))
}
