package mistakes

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/rebindtest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// Each seed is a series of commands and changes in any order. The status must say truly whether the data will open after
// a change of db, and the recovery key must always bring the node back.
func TestMistakesWithFirmware(t *testing.T) {
	for _, seed := range testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-5", "1-20")) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 7))
			m := rebindtest.New(t, inMemory(t), &rebindtest.Model{})
			var now rebindtest.Firmware
			mishaps := []func(){
				func() { must.NoError(t, m.Announce(binding.Change{})) },
				func() { must.NoError(t, m.Announce(binding.Change{AnyCode: true})) },
				func() { must.NoError(t, m.Cancel()) },
				func() { must.NoError(t, m.Unlock(rebindtest.RecoveryKey)) },
				func() { _ = m.Unlock("another node's key") },
				func() { m.Clock = m.Clock.Add(2 * time.Hour) },
				func() { now.Kernel += "upgraded" },
				func() { m.Boot(rebindtest.Firmware{Kernel: now.Kernel, SecureBootOff: true}) },
			}
			for range 4 {
				for range 3 {
					pick(random, mishaps...)()
					if s := m.Boot(now); s.Locked || s.Problem != "" {
						t.Fatalf("without a change of the keys: %+v", s)
					}
				}
				before := m.Status()
				now.DB += "changed"
				isExpected := before.Announced != nil && !before.Outdated
				if after := m.Boot(now); after.Locked == isExpected {
					t.Fatalf("the status was %+v, and is %+v", before, after)
				}
				if !isExpected {
					must.NoError(t, m.Unlock(rebindtest.RecoveryKey))
				}
				if s := m.Boot(now); s != (binding.Status{}) {
					t.Fatalf("after the change: %+v", s)
				}
			}
		})
	}
}
