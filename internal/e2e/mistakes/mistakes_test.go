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
)

// seedsVariable selects the seeds of any test.
const seedsVariable = "STRONGROOM_MISTAKE_SEEDS"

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
	seeds := testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-80,198,563", "1-600")) // A restart succeeds in 198, and an upgrade in 563.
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
	if os.Getenv(seedsVariable) != "" {
		return
	}
	// Commands that refuse everything would pass all seeds.
	for v := range mistakesOf {
		if succeeded[v] == 0 {
			t.Errorf("%s has succeeded in none of %d seeds", v, len(seeds))
		}
	}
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
