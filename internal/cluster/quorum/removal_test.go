package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
)

func departure(c *quorumtest.Cluster, id string) *Removal {
	return &Removal{
		API: c, Member: id, Tolerate: true, Expiry: DefaultExpiry, Pace: 400 * time.Millisecond, Log: slog.New(slog.DiscardHandler),
		StepDown: func(ctx context.Context) error { return c.Write(ctx, "sys/step-down", nil, nil) },
	}
}

func nothing(context.Context) error { return nil }

// atEveryPhase runs a test for every position of the beginning among the heartbeats and autopilot's updates, which repeat after ten seconds.
func atEveryPhase(t *testing.T, ids []string, test func(t *testing.T, c *quorumtest.Cluster, at string)) {
	for offset := time.Duration(0); offset < 10*time.Second; offset += 230 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			c := quorumtest.New(ids...)
			time.Sleep(offset)
			test(t, c, fmt.Sprintf("at offset %s", offset))
		})
	}
}

var three, five = []string{"a", "b", "c"}, []string{"a", "b", "c", "d", "e"}

func TestHealthyClusterLosesAMemberWithinTenSeconds(t *testing.T) {
	atEveryPhase(t, five, func(t *testing.T, c *quorumtest.Cluster, at string) {
		began := time.Now()
		if err := departure(c, "b").Run(t.Context(), nothing); err != nil || time.Since(began) > 10*time.Second {
			t.Errorf("%s: after %s of simulated time: %v", at, time.Since(began), err)
		}
	})
}

func TestDepartureRefusesAfterARecentDeath(t *testing.T) {
	for _, unlocked := range []bool{false, true} {
		for _, ago := range []time.Duration{time.Millisecond, time.Second, 3 * time.Second, 9 * time.Second, time.Minute} {
			for _, leaving := range []string{"a", "b"} {
				atEveryPhase(t, three, func(t *testing.T, c *quorumtest.Cluster, at string) {
					c.Server("c").Dies = time.Now().Add(-ago)
					d := departure(c, leaving)
					d.Unlocked = unlocked
					d.StepDown = func(context.Context) error { return errors.New("it steps down although a voter is dead") }
					if err := d.Run(t.Context(), nothing); !errors.As(err, new(UnsafeError)) {
						t.Errorf("%s, %s leaves %s after the death of c, unlocked %t: %v", at, leaving, ago, unlocked, err)
					}
					if held := c.Key(LockPath); held != "" && held != `{"holder":""}` {
						t.Errorf("%s: the lock is not released: %s", at, held)
					}
				})
			}
		}
	}
}

// Autopilot may promote a non-voter that has just stopped, because it calls it healthy for ten more seconds.
func TestNonVoterStopsOnlyIfTheClusterCanLoseItAsAVoter(t *testing.T) {
	atEveryPhase(t, []string{"a", "b", "c", "new"}, func(t *testing.T, c *quorumtest.Cluster, at string) {
		c.Server("new").NonVoter = true
		restart := departure(c, "new")
		restart.Does = "restarting"
		if err := restart.Run(t.Context(), nothing); err != nil {
			t.Errorf("%s: in a healthy cluster: %v", at, err)
		}
		c.Server("c").Dies = time.Now()
		if err := restart.Run(t.Context(), nothing); !errors.As(err, new(UnsafeError)) {
			t.Errorf("%s: after the death of a voter: %v", at, err)
		}
		if err := departure(c, "new").Run(t.Context(), nothing); err != nil {
			t.Errorf("%s: its removal costs nothing, and is refused: %v", at, err)
		}
	})
}

func TestHeartbeatsOfAMemberThatAppliesNothingDoNotCount(t *testing.T) {
	atEveryPhase(t, three, func(t *testing.T, c *quorumtest.Cluster, at string) {
		c.Server("c").Hangs = time.Now().Add(-time.Millisecond)
		if err := departure(c, "b").Run(t.Context(), nothing); err == nil || !strings.Contains(err.Error(), "has not heard from c") {
			t.Errorf("%s: %v", at, err)
		}
	})
}

func TestFiveMembersCanLoseOneAfterOneDeathButNotAfterTwo(t *testing.T) {
	atEveryPhase(t, five, func(t *testing.T, c *quorumtest.Cluster, at string) {
		c.Server("e").Dies = time.Now().Add(-time.Millisecond)
		if err := departure(c, "b").Run(t.Context(), nothing); err != nil {
			t.Errorf("%s, one death: %v", at, err)
		}
		c.Server("d").Dies = time.Now().Add(-time.Millisecond)
		if err := departure(c, "b").Run(t.Context(), nothing); !errors.As(err, new(UnsafeError)) {
			t.Errorf("%s, two deaths: %v", at, err)
		}
	})
}

// All members want to stop at once, and keep trying for longer than the lock lasts. A stopped member keeps its vote.
func TestSimultaneousStopsKeepTheQuorum(t *testing.T) {
	atEveryPhase(t, five, func(t *testing.T, c *quorumtest.Cluster, at string) {
		stopped := 0
		var members sync.WaitGroup
		for _, id := range five[1:] {
			members.Go(func() {
				d := departure(c, id)
				stop := func(context.Context) error {
					c.Change(func() { c.Server(id).Dies, stopped = time.Now(), stopped+1 })
					return nil
				}
				for end := time.Now().Add(2 * time.Minute); time.Now().Before(end) && d.Run(t.Context(), stop) != nil; {
					time.Sleep(time.Second)
				}
			})
		}
		members.Wait()
		if stopped != 2 {
			t.Errorf("%s: %d of five members were stopped, want 2", at, stopped)
		}
	})
}

func TestLockOfAFinishedUpgradeIsNotTakenForARunningOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := quorumtest.New(three...)
		upgrade := departure(c, "b")
		upgrade.Does = "upgrading"
		if err := upgrade.Run(t.Context(), nothing); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)

		later := departure(c, "c")
		err := later.Run(t.Context(), nothing)
		if err == nil || !strings.Contains(err.Error(), "making sure that b has finished upgrading, which then takes up to 20s") {
			t.Errorf("the first attempt gives %v", err)
		}
		time.Sleep(DefaultExpiry)
		if err := later.Run(t.Context(), nothing); err != nil {
			t.Errorf("the second attempt gives %v", err)
		}
	})
}

func TestHolderThatWasFrozenDoesNotAct(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := quorumtest.New(three...)
		frozen, other := departure(c, "a"), departure(c, "b")
		frozen.StepDown = func(ctx context.Context) error {
			c.Change(func() { c.Active = "c" })
			if err := other.Run(ctx, nothing); err == nil || !strings.Contains(hints.Render(err), "a is leaving") {
				t.Errorf("while the lock is held: %v", err)
			}
			time.Sleep(DefaultExpiry)
			return other.Run(ctx, nothing)
		}
		err := frozen.Run(t.Context(), func(context.Context) error { t.Error("it acts without the lock"); return nil })
		if !errors.As(err, new(LockedError)) || c.Key(LockPath) != `{"holder":"b"}` {
			t.Errorf("%v, and the lock is %s", err, c.Key(LockPath))
		}
	})
}

// OpenBao 2.5 sends no heartbeats to an active node of 2.6.
func TestOnlyTheOthersMustBeHealthyAfterAStepDown(t *testing.T) {
	for _, ids := range [][]string{three, {"a", "b", "c", "d"}} {
		for _, silent := range [][]string{{"a"}, {"a", "c"}} {
			atEveryPhase(t, ids, func(t *testing.T, c *quorumtest.Cluster, at string) {
				upgrade := departure(c, "a")
				upgrade.Does = "upgrading"
				upgrade.StepDown = func(context.Context) error {
					c.Change(func() {
						c.Active = "b"
						for _, id := range silent {
							c.Server(id).Dies = time.Now().Add(-time.Minute)
						}
					})
					return nil
				}
				if err := upgrade.Run(t.Context(), nothing); (err == nil) != (len(silent) == 1) {
					t.Errorf("%s, of %s, %s are silent: %v", at, ids, silent, err)
				}
			})
		}
	}
}

func TestCopiesAreCountedAgainAfterAStepDown(t *testing.T) {
	atEveryPhase(t, five, func(t *testing.T, c *quorumtest.Cluster, at string) {
		removal := departure(c, "a")
		removal.Tolerate = false
		removal.Keep = 4
		removal.StepDown = func(context.Context) error {
			c.Change(func() {
				c.Active = "b"
				c.Server("a").Dies = time.Now().Add(-time.Minute)
				c.Server("c").Dies = time.Now().Add(-time.Minute)
			})
			return nil
		}
		if err := removal.Run(t.Context(), nothing); err == nil || !strings.Contains(err.Error(), "4 healthy members must keep the data") {
			t.Errorf("%s: %v", at, err)
		}
	})
}

func TestDepartureNeedsTheLock(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusNotFound} {
		c := quorumtest.New(three...)
		c.KeyStatus = status
		if err := departure(c, "b").Run(t.Context(), nothing); !NoAccess(err) {
			t.Errorf("status %d: %v", status, err)
		}
	}
}

func TestOnlyTheRestartedHolderReleasesTheLockOfItsPause(t *testing.T) {
	for name, c := range map[string]struct {
		does, member, start string
		isFree              bool
	}{
		"the holder after its restart":        {"upgrading", "b", "second", true},
		"the holder that has not stopped":     {"upgrading", "b", "first", false},
		"a holder that cannot read its start": {"upgrading", "b", "", false},
		"another member":                      {"upgrading", "a", "second", false},
		"a holder that leaves":                {"", "b", "second", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := quorumtest.New(three...)
			pause := departure(cluster, "b")
			pause.Does = c.does
			pause.Start = func(context.Context) string { return "first" }
			returned := departure(cluster, c.member)
			returned.Start = func(context.Context) string { return c.start }
			if err := errors.Join(pause.Run(t.Context(), nothing), returned.ReleaseEarlierStart(t.Context())); err != nil {
				t.Fatal(err)
			}
			if err := departure(cluster, "c").Run(t.Context(), nothing); (err == nil) != c.isFree {
				t.Errorf("after %s: got %v", name, err)
			}
		})
	}
}
