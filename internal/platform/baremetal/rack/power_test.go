package rack

import (
	"context"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAMemberKeepsItsPowerIfTheLockEndsBeforeItsBMCIsReady(t *testing.T) {
	t.Parallel()
	s, _ := newCluster(t)
	machines, done, err := s.observe(t.Context(), []string{"m2"})
	must.NoError(t, err)
	defer done()
	leaving, err := machines[0].planDeparture(t.Context(), Erasure{})
	must.NoError(t, err)
	cutLate := func(ctx, permit context.Context) error {
		if end, isLimited := permit.Deadline(); !isLimited || time.Until(end) > quorum.DefaultExpiry {
			t.Error("the permit outlasts the lock")
		}
		permit, cancel := context.WithTimeout(permit, 0)
		defer cancel()
		return machines[0].cutPower(ctx, permit)
	}
	wantError(t, leaving.Stop(t.Context(), cutLate), "untouched", "in time")
	if s.machines[1].node() == nil {
		t.Error("its power was cut")
	}
}
