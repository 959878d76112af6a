package clusterdir

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// Removal returns the removal of the machine at a host, without its connection to the cluster. keep is as in
// [quorum.State.SafeToDestroy], and observe returns a new view.
func (r *Run) Removal(name, host string, keep int, observe func(context.Context) (View, error)) removal.Removal {
	say := func(sentence string) { r.Say(name + ": " + sentence) }
	inspect := func(ctx context.Context) (quorum.Holdings, error) {
		v, err := observe(ctx)
		if err != nil {
			return quorum.Holdings{}, err
		}
		s := removal.Statuses{RisksBackup: r.Options.RisksBackup()}
		for _, n := range v.Select(Node.Answers) {
			if n.Host() != host {
				s.Others = append(s.Others, n.Status)
				continue
			}
			s.Node = n.Node
			s.Status = n.Status
		}
		return s.Holdings(ctx, say), ctx.Err()
	}
	return removal.Removal{By: "imagebuild up", Keep: keep, Inspect: inspect, Pace: 3 * time.Second, Timeout: r.Options.Timeout, Say: say}
}

// RisksBackup reports whether the admin goes on without a new backup, or has chosen the archive that counts.
func (w Options) RisksBackup() bool { return w.Overrule || w.Restore != "" }
