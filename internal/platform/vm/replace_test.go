package vm

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

var shareOfBob = []operator.OutstandingShare{{Owner: "bob", Kind: keyshares.UnsealKey}}

func TestMachineWithUnfetchedSharesIsKept(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		keeper := m.at(third)
		m.raft.After = func(string) error { // A rekey ends when the removal has its lock.
			keeper.shares = shareOfBob
			return nil
		}
		requireError(t, m.up(replacing("prod-3")), "key shares of bob")
		m.requireSettled(3)

		m.raft.Servers = m.raft.Servers[:2] // The shares count on a machine that is no member, too.
		requireError(t, m.up(replacing("prod-3")), "key shares of bob")
		m.edit(`(?s)machine "prod-3".*`, "")
		requireError(t, m.up(clusterdir.Options{}), "key shares of bob")
		m.raft = nil
		requireError(t, m.up(clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2", "prod-3"}}), "key shares of bob")
		if m.at(third) != keeper {
			t.Error("the machine was destroyed")
		}
	})
}

func TestMachineWithTheOnlyCopyOfABackupIsKept(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		m.at(first).backups = &operator.BackupStatus{Taken: operator.BackupEvent{At: time.Now()}}
		requireError(t, m.up(replacing("prod-1")), "only copy of the backup")
		m.at(first).backups.Fetched = m.at(first).backups.Taken
		m.saveFailure = errors.New("no room for its older backups")
		requireError(t, m.up(replacing("prod-1")), "no room for its older backups")
		m.saveFailure = nil
		m.at(first).backups.Fetched = operator.BackupEvent{}
		must.NoError(t, m.up(clusterdir.Options{Replace: []string{"prod-1"}, NoBackup: true}))
		m.requireSettled(3)
	})
}

func TestMachineThatARecoveryHasLeftOutIsNotSwitchedOn(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		must.NoError(t, m.dir.RecordRecoveries(leftout.Record{m.at(third).Label: {LeftOut: true, Address: third + ":8201"}}))
		m.at(first).off = true
		m.at(third).off = true
		work := m.plan(clusterdir.Options{})
		requireError(t, work.Blocked, "--replace-machine prod-3")
		if len(work.PowerOn) != 1 || work.PowerOn[0].Title != "Switch prod-1 on." {
			t.Errorf("the plan switches on %+v", work.PowerOn)
		}
	})
}

func TestMachinesThatARecoveryHasLeftOutAreReplacedBeforeEitherHasJoined(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		m.raft = quorumtest.New(first)
		m.holdersAway = true
		must.NoError(t, m.up(replacing("prod-2")))
		must.NoError(t, m.up(replacing("prod-3")))
		requireError(t, m.up(replacing("prod-1")), "only voter")
	})
}

// In each seed an admin replaces one machine after another, while the key holders come and go.
func TestRepeatedReplacementsKeepTwoCopiesAndAllShares(t *testing.T) {
	for _, seed := range testsuite.Seeds(t, "STRONGROOM_MISTAKE_SEEDS", "1-5") {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withModel(t, func(_ *testing.T, m *model) {
				m.automatic = true
				m.start()
				m.holdersAway = true
				random := rand.New(rand.NewPCG(seed, 0))
				for range 8 {
					m.replaceAtRandom(random)
				}
			})
		})
	}
}

func (m *model) replaceAtRandom(random *rand.Rand) {
	old := m.at([]string{first, second, third}[random.IntN(3)])
	switch random.IntN(5) {
	case 0:
		old.shares = shareOfBob
	case 1: // The holders fetch their shares, and unseal.
		m.raft = quorumtest.New(first, second, third)
		for _, g := range m.guests {
			g.shares = nil
		}
	}
	members := len(m.raft.Servers)
	isNeeded := m.raft.Server(old.Address) != nil && members < 3
	mustStay := isNeeded || old.shares != nil
	err := m.up(replacing(old.Name))
	stays := m.at(old.Address) == old
	if stays != mustStay || stays != (err != nil) {
		m.t.Fatalf("with %d members, and %d shares on %s, it stays: %t, with the error %v", members, len(old.shares), old.Name, stays, err)
	}
}

func TestRestoreKeepsAMachineThatHasComeBackSinceThePlan(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.switchOff(first, second, third)
		work := m.plan(clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2", "prod-3"}})
		m.at(first).off = false
		requireError(t, work.Add[0].Do(t.Context()), "its cluster is not lost")
	})
}

func TestNoMachineIsReplacedWhileTwoAddressesAreExchanged(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.edit(first, "swapped")
		m.edit(second, first)
		m.edit("swapped", second)
		work := m.plan(replacing("prod-1"))
		requireError(t, work.Blocked, "prod-2 was created with the MAC address")
		if len(work.Replace) > 0 {
			t.Errorf("the plan contains: %s", work.Replace[0].Title)
		}
	})
}
