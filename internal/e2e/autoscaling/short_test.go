package autoscaling_test

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/awsaccount"
)

// The group terminates the active node, which has to hand over, leave and release its hook, while a new one joins.
func TestFirstStartAndATermination(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	s.start()
	w := s.startWriter()
	s.terminateActiveNode()
	w.requireNoFailure("the termination")
	w.verify()
}

func (s *site) terminateActiveNode() {
	s.awaitInService()
	leaving := s.active()
	s.aws("autoscaling terminate-instance-in-auto-scaling-group --no-should-decrement-desired-capacity --instance-id " + leaving.ID)
	s.awaitTermination(leaving)
	s.awaitInService()
	released := slices.ContainsFunc(s.Calls(), func(c awsaccount.Call) bool {
		return c.Caller == leaving.ID && c.Action == "autoscaling:CompleteLifecycleAction"
	})
	if !released {
		s.t.Errorf("%s has not released its termination", leaving.ID)
	}
	s.alice.Expect(0, status, whole, "!"+leaving.ID, "!LOST")
	s.alice.Expect(0, "imagebuild audit "+cluster+" --since 1h --path sys/step-down")
}
