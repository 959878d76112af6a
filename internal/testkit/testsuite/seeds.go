package testsuite

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// Seeds returns the seeds that an environment variable selects, or else the usual ones. Both have a form such as "17",
// "1-100" or "6,31-40".
func Seeds(t testing.TB, variable, usual string) []uint64 {
	t.Helper()
	var seeds []uint64
	for part := range strings.SplitSeq(cmp.Or(os.Getenv(variable), usual), ",") {
		from, to, _ := strings.Cut(part, "-")
		first, firstErr := strconv.ParseUint(from, 10, 32)
		last, lastErr := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if firstErr != nil || lastErr != nil || last < first {
			t.Fatalf("%s: %q is neither a seed nor a range such as 1-100", variable, part)
		}
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// RunSeeds runs a subtest for each seed. The environment variable says how many run at the same time; the default is 3.
// That is for seeds that mostly wait, so it does not depend on the number of processors.
func RunSeeds(t *testing.T, seeds []uint64, variable string, run func(t *testing.T, seed uint64)) {
	t.Helper()
	text := cmp.Or(os.Getenv(variable), "3")
	atOnce, err := strconv.Atoi(text)
	if err != nil || atOnce < 1 {
		t.Fatalf("%s: %q is not a positive number", variable, text)
	}
	var running sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for _, seed := range seeds {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { run(t, seed) })
		})
	}
	running.Wait()
}
