//go:build slow

package conventions

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

var startsGoroutine = regexp.MustCompile(`(?m)^\s*go \S+\(|\.(Go|AfterFunc)\(`)

// sequential matches tests that would take many minutes with the detector, and only repeat the same calls with other data.
const sequential = "^Test(EveryCheckCanFail|EveryFragmentOfAControlIsProven|PrometheusRules)"

// TestNoDataRace runs the unit tests of every package that starts goroutines with the race detector.
func TestNoDataRace(t *testing.T) {
	var concurrent []string
	for _, p := range packages(t) {
		isConcurrent := slices.ContainsFunc(p.GoFiles, func(name string) bool {
			return startsGoroutine.Match(must.Get(os.ReadFile(filepath.Join(p.Dir, name))))
		})
		if isConcurrent {
			concurrent = append(concurrent, p.ImportPath)
		}
	}
	if !slices.Contains(concurrent, module+"internal/agent") {
		t.Fatalf("the agent is not among the concurrent packages %v", concurrent)
	}

	// The detector needs cgo. With these flags the tests are static and resolve names in Go, as our programs do.
	flags := []string{"test", "-race", "-vet=off", "-tags=netgo,osusergo", "-ldflags=-linkmode=external -extldflags=-static", "-timeout=30m",
		"-skip=" + sequential}
	test := exec.CommandContext(t.Context(), "go", append(flags, concurrent...)...)
	test.Dir = tooltest.Root(t)
	test.Env = append(os.Environ(), "CGO_ENABLED=1")
	test.Stdout = t.Output()
	test.Stderr = test.Stdout
	must.NoError(t, test.Run())
}
