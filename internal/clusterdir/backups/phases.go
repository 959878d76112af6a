package backups

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// phase is how far a restore has come. It is determined anew before each action, so a run may end at any point.
type phase int

const (
	empty           phase = iota
	keysLost              // a run was killed before it had saved the temporary keys
	unmarked              // the temporary cluster's digest has not been saved
	temporarySealed       // with the seal shamir
	temporaryActive
	uploaded
	awaitsHolders
	restored
)

type action func(*restorer, context.Context, clusterdir.View, target) error

var actions = map[phase]action{
	empty:           (*restorer).initialise,
	keysLost:        (*restorer).startOver,
	unmarked:        (*restorer).mark,
	temporarySealed: (*restorer).unsealTemporary,
	temporaryActive: (*restorer).upload,
	uploaded:        (*restorer).restart,
	awaitsHolders:   (*restorer).giveShare,
	restored:        (*restorer).finish,
}

func (s *restorer) run(ctx context.Context) error {
	done := map[phase]bool{}
	for !done[restored] {
		v, t, now, err := s.await(ctx)
		if err != nil {
			return err
		}
		if done[now] {
			return hints.With(fmt.Errorf("the server of %s has fallen back to an earlier state of the restore", t.Name),
				s.Dir.Command("node logs", "--node", t.Name)+" shows why, such as a full disk")
		}
		if err := actions[now](s, ctx, v, t); err != nil {
			return err
		}
		done[now] = true
	}
	return nil
}

// await waits until the node is in one of the phases.
func (s *restorer) await(ctx context.Context) (v clusterdir.View, t target, now phase, err error) {
	err = s.Retry(ctx, wait.Backoff(pace/5, 5*pace, 1.3).For(s.Options.Timeout), func() (err error) {
		v, err = s.Observe(ctx)
		if err == nil {
			t, err = s.findTarget(ctx, v)
		}
		if err == nil {
			now, err = s.phaseOf(ctx, t)
		}
		return err
	})
	return v, t, now, err
}

// findTarget returns the only node that runs. Another one would join the temporary cluster.
func (s *restorer) findTarget(ctx context.Context, v clusterdir.View) (target, error) {
	if err := s.checkEmpty(ctx, v); err != nil {
		return target{}, err
	}
	running := v.Select(clusterdir.Node.Answers)
	if own := v.Select(s.progress.owns); len(own) > 0 {
		running = own[:1]
	}
	switch {
	case len(running) == 0:
		return target{}, errors.New("the new machine does not answer yet")
	case len(running) > 1:
		return target{}, hints.With(fmt.Errorf("a restore begins with one machine, and %s are running", clusterdir.List(running)),
			"switch off all but the first")
	case running[0].Is(operator.ServerDown):
		return target{}, fmt.Errorf("%s: %s", running[0].Name, running[0].NotReadyReason())
	}
	return newTarget(running[0])
}

// phaseOf returns an error while the node is between two phases.
func (s *restorer) phaseOf(ctx context.Context, t target) (phase, error) {
	seal, err := t.seal(ctx)
	if err != nil {
		return 0, err
	}
	p := s.progress
	shamir := seal.Type == "shamir"
	hasArchive := seal.ClusterID == s.manifest.ClusterID
	switch {
	case !seal.Initialized:
		return empty, nil
	case !p.owns(t.Node):
		return 0, fmt.Errorf("somebody else has initialised %s", t.Name)
	case p.Restarted && seal.Sealed && shamir:
		return awaitsHolders, nil
	case p.Restarted && !seal.Sealed && t.Node.IsActive():
		return restored, nil
	case p.Restarted:
	case hasArchive:
		return uploaded, nil
	case p.RootToken == "":
		return keysLost, nil
	case shamir && p.Digest == "":
		return unmarked, nil
	case shamir && seal.Sealed:
		digest, err := t.digest(ctx)
		if digest == p.Digest {
			return temporarySealed, err
		}
		return uploaded, err
	case !seal.Sealed && t.Node.IsActive():
		return temporaryActive, nil
	}
	return 0, fmt.Errorf("the server of %s is %s, and not active yet", t.Name, t.Status.Server.StateInWords())
}
