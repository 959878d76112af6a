//go:build slow

package faults

import (
	"fmt"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const (
	// seedsVariable selects the seeds: "17", "1-100" or "6,31-40".
	seedsVariable = "STRONGROOM_FAULT_SEEDS"
	// atOnceVariable is the number of seeds that run at the same time. Each needs about 600 MiB, and mostly waits.
	atOnceVariable = "STRONGROOM_FAULTS_AT_ONCE"
)

func TestMain(m *testing.M) {
	if role := os.Getenv(roleVariable); role != "" {
		if err := play(role); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	m.Run()
}

func TestFaultsCostNeitherDataNorQuorum(t *testing.T) {
	testsuite.RunSeeds(t, testsuite.Seeds(t, seedsVariable, "1-2"), atOnceVariable, func(t *testing.T, seed uint64) {
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("To run this seed again:\n\t%s=%d go test -tags slow ./internal/e2e/faults", seedsVariable, seed)
			}
		})
		if world.Enter(t) {
			scenario(t, seed)
		}
	})
}
