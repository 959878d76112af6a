package reconcile

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// withTwoCopies runs a test after alice has applied the first version, and bob has pulled it.
func withTwoCopies(t *testing.T, test func(t *testing.T, c *quorumtest.Cluster, alice, bob *up)) {
	synctest.Test(t, func(t *testing.T) {
		c := quorumtest.New("a", "b", "c")
		alice := newUp(t, "alice")
		bob := newUp(t, "bob")
		must.NoError(t, alice.apply(t, c, "packages"))
		bob.write(t, lockFile, "packages")
		must.NoError(t, bob.Dir.UpdateRecord(func(r *clusterdir.Record) { r.Revision = 1 }))
		test(t, c, alice, bob)
	})
}

const lockFile = clusterdir.TemplateDir + "/strongroom.lock"

func (u *up) open(t *testing.T, c *quorumtest.Cluster) {
	u.lease = must.Get(newLease(t.Context(), c, func() {}))
}

// apply is a run whose bake writes a lock file.
func (u *up) apply(t *testing.T, c *quorumtest.Cluster, lock string) error {
	u.open(t, c)
	defer u.closeLease()
	planned := must.Get(u.readVersion())
	if err := u.checkStillFresh(t.Context(), planned); err != nil {
		return err
	}
	u.write(t, lockFile, lock)
	if err := u.recordAttempt(t.Context(), planned); err != nil {
		return err
	}
	return u.recordEffect(t.Context(), planned, kindRollout)
}

func TestCopyThatHasMissedAnUpdateIsRefused(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		must.NoError(t, alice.apply(t, c, "fixed packages"))
		requireError(t, bob.apply(t, c, "packages"), "alice has applied revision 2")
		bob.write(t, "rack.hcl", "bob's change")
		requireError(t, bob.apply(t, c, "packages"), "is outdated")

		bob.Options.AllowOutdated = true
		must.NoError(t, bob.apply(t, c, "packages"))
		requireError(t, alice.apply(t, c, "fixed packages"), "bob has applied revision 3")
	})
}

func TestOutdatedCopyIsRefusedIfTheClusterAppearsAfterThePlan(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		must.NoError(t, alice.apply(t, c, "fixed packages"))
		bob.open(t, c)
		defer bob.closeLease()
		requireError(t, bob.recordAttempt(t.Context(), must.Get(bob.readVersion())), "is outdated")
	})
}

func TestCopyWithTheSameEditContinuesWithoutTheRecord(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		alice.write(t, "rack.hcl", "second\nversion\n")
		must.NoError(t, alice.apply(t, c, "other packages"))
		bob.write(t, "rack.hcl", "second\r\nversion\r\n")
		must.NoError(t, bob.apply(t, c, "other packages"))
		if got := must.Get(bob.Dir.Record()).Revision; got != 2 {
			t.Errorf("bob has recorded the revision %d", got)
		}
	})
}

func TestSecondRunIsRefusedUntilTheFirstHasEnded(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		alice.open(t, c)
		must.NoError(t, alice.claim(t.Context()))
		time.Sleep(10 * leaseTime)
		requireError(t, bob.apply(t, c, "packages"), "another imagebuild up is running, which alice has started")
		alice.closeLease()
		must.NoError(t, bob.apply(t, c, "packages"))
	})
}

func TestRunThatWasSuspendedLosesTheLockAndNotices(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		alice.open(t, c)
		must.NoError(t, alice.claim(t.Context()))
		alice.lease.release()
		must.NoError(t, bob.apply(t, c, "packages"))
		var cause error
		alice.lease.renew(t.Context(), func(err error) { cause = err })
		if !errors.Is(cause, quorum.ErrTakenOver) {
			t.Errorf("the first run ends with %v", cause)
		}
	})
}

func TestPlanIsRefusedIfAnotherRunHasEndedDuringTheQuestion(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		bob.open(t, c)
		must.NoError(t, alice.apply(t, c, "fixed packages"))
		requireError(t, bob.claim(t.Context()), "since the plan was made")
	})
}

func TestAnotherClusterWithTheSameKeysIsRefused(t *testing.T) {
	u := newUp(t, "alice")
	must.NoError(t, u.recordCluster("real", clusterdir.View{}))
	requireError(t, u.recordCluster("empty", clusterdir.View{}), `belongs to the cluster "real"`)
}

func TestOnlyALockFromTheArchiveIsTakenWithoutAWait(t *testing.T) {
	for _, c := range []struct {
		lockedOn        string
		restored, waits bool
	}{
		{lockedOn: "lost", restored: true},
		{lockedOn: "new", restored: true, waits: true},
		{lockedOn: "replaced", waits: true},
	} {
		withTwoCopies(t, func(t *testing.T, cluster *quorumtest.Cluster, alice, bob *up) {
			alice.open(t, cluster)
			alice.lease.nodes = []string{c.lockedOn}
			must.NoError(t, alice.claim(t.Context()))
			alice.lease.release()

			bob.open(t, cluster)
			defer bob.closeLease()
			bob.lease.nodes = []string{"new"}
			bob.lease.restored = c.restored
			waited := false
			bob.Say = func(string) { waited = true }
			must.NoError(t, bob.claim(t.Context()))
			if waited != c.waits {
				t.Errorf("%+v: the run has waited: %t", c, waited)
			}
		})
	}
}

// rollingCluster loses all machines that a client knows within a minute, unless the client reads the members again.
type rollingCluster struct {
	quorum.API
	learnt time.Time
}

func (c *rollingCluster) Read(ctx context.Context, path string, out any) error {
	if time.Since(c.learnt) > time.Minute {
		return errors.New("connection refused")
	}
	if path == "sys/storage/raft/configuration" {
		c.learnt = time.Now()
	}
	return c.API.Read(ctx, path, out)
}

func TestLockOutlastsTheReplacementOfEveryMachine(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		alice.lease = must.Get(newLease(t.Context(), &rollingCluster{c, time.Now()}, func() {}))
		defer alice.closeLease()
		must.NoError(t, alice.claim(t.Context()))
		time.Sleep(10 * time.Minute)
		requireError(t, bob.apply(t, c, "packages"), "another imagebuild up is running")
	})
}
