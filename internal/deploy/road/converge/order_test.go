package converge

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// A run that replaces a machine, or finishes an upgrade, changes the cluster without a new revision.
func TestPlanIsRefusedAfterAnotherRunWithTheSameDirectory(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		bob.open(t, c)
		defer bob.closeLedger()
		time.Sleep(time.Minute)
		must.NoError(t, alice.apply(t, c, "packages"))
		requireError(t, bob.claim(t.Context()), "since the plan was made")
	})
}

func TestPlanFromTheMiddleOfAnotherRunIsRefused(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		alice.open(t, c)
		must.NoError(t, alice.claim(t.Context()))
		bob.open(t, c)
		defer bob.closeLedger()
		time.Sleep(time.Minute)
		alice.closeLedger()
		requireError(t, bob.claim(t.Context()), "since the plan was made")
	})
}
