package rack

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAMemberKeepsItsPowerIfTheLockEndsBeforeItsBMCIsReady(t *testing.T) {
	t.Parallel()
	s, _ := newCluster(t)
	machines, done, err := s.observe(t.Context(), []string{"m2"})
	must.NoError(t, err)
	defer done()
	leaving, err := machines[0].planRemoval(t.Context(), Erasure{})
	must.NoError(t, err)
	leaving.Expiry = time.Nanosecond
	wantError(t, machines[0].stop(t.Context(), Erasure{}, leaving), "untouched", "in time")
	if s.machines[1].node() == nil {
		t.Error("its power was cut")
	}
}
