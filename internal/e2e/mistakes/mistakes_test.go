package mistakes

import (
	"fmt"
	"os"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const (
	// seedsVariable selects the seeds of either test.
	seedsVariable = "STRONGROOM_MISTAKE_SEEDS"
	// atOnceVariable is the number of seeds that run in containers at the same time.
	atOnceVariable = "STRONGROOM_MISTAKES_AT_ONCE"
)

func newAdmin(t *testing.T) (operators, admin pki.Pair) {
	operators, err := pki.New("operators", time.Now().Add(24*time.Hour))
	must.NoError(t, err)
	admin, err = pki.Issue(operators, "test", operator.Admin, time.Now(), 12*time.Hour)
	must.NoError(t, err)
	return operators, admin
}

func TestMistakesInTheModel(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(1000)) // The heap is tiny, and each request leaves a buffer behind.
	_, admin := newAdmin(t)
	seeds := testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-400", "1-2000"))
	succeeded := map[verb]int{}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			directory := inMemory(t)
			synctest.Test(t, func(t *testing.T) {
				told := draw(seed)
				if play(t, newModel(t, told, seed, directory, admin), told) == nil {
					succeeded[told.Verb]++
				}
			})
		})
	}
	t.Logf("the commands that have exited with 0: %v", succeeded)
	// Commands that refuse everything would pass all seeds.
	for v := range mistakesOf {
		if succeeded[v] < len(seeds)/200 {
			t.Errorf("%s has succeeded in only %d of %d seeds", v, succeeded[v], len(seeds))
		}
	}
}

func TestMistakesInContainers(t *testing.T) {
	programs := world.Build(t, "hostcheck")
	testsuite.RunSeeds(t, testsuite.Seeds(t, seedsVariable, usualSeeds()), atOnceVariable, func(t *testing.T, seed uint64) {
		if !world.Enter(t) {
			return
		}
		told := draw(seed)
		place := newContainers(t, told, programs)
		err := play(t, place, told)
		place.Summary(fmt.Sprintf("%s with %s, in a cluster that %s; its error: %.200v", told.Verb, told.Mistake, told.History, err))
	})
}

func usualSeeds() string {
	if testsuite.Slow {
		return "1-20"
	}
	return "18,49" // An expired certificate, and an interrupted recovery at new addresses.
}

// inMemory returns a directory in which the many flushes of the operations cost nothing.
func inMemory(t *testing.T) string {
	directory, err := os.MkdirTemp("/dev/shm", "strongroom-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { must.NoError(t, os.RemoveAll(directory)) })
	return directory
}
