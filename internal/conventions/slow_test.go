package conventions_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// selection is what one area runs in one package.
type selection struct {
	area    string
	dir     string
	pattern *regexp.Regexp
	limit   time.Duration
}

// selections runs every area with echo in the place of go test.
func selections(t *testing.T) []selection {
	t.Helper()
	out, err := run(t, "../..", `for area in $(tools/slow areas); do tools/slow run "$area" echo "$area" 2>/dev/null; done`)
	if err != nil {
		t.Fatal(err, out)
	}
	var all []selection
	for line := range strings.Lines(out) {
		words := strings.Fields(line)
		pattern := words[slices.Index(words, "-run")+1]
		limit := words[slices.Index(words, "-timeout")+1]
		all = append(all, selection{
			area:    words[0],
			dir:     filepath.Clean(words[len(words)-1]),
			pattern: regexp.MustCompile(pattern),
			limit:   must.Get(time.ParseDuration(limit)),
		})
	}
	return all
}

// testsIn returns the names of the tests in the files that match a pattern.
func testsIn(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("../..", pattern))
	if err != nil {
		t.Fatal(err)
	}
	declaration := regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)
	var names []string
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			names = append(names, match[1])
		}
	}
	return names
}

// testFilesWith returns the test files in which a line matches an expression of grep. There must be at least one.
func testFilesWith(t *testing.T, expression string) []string {
	t.Helper()
	out, err := run(t, "../..", `grep -rlE --include='*_test.go' "$EXPRESSION" cmd hardening internal systemd tools`, "EXPRESSION="+expression)
	if err != nil {
		t.Fatal(err, out)
	}
	return strings.Fields(out)
}

func TestEverySlowTestIsInExactlyOneArea(t *testing.T) {
	all := selections(t)
	for _, file := range testFilesWith(t, `^//go:build.*[ (]slow`) {
		for _, name := range testsIn(t, file) {
			var areas []string
			for _, s := range all {
				if s.dir == filepath.Dir(file) && s.pattern.MatchString(name) {
					areas = append(areas, s.area)
				}
			}
			if len(areas) != 1 {
				t.Errorf("%s: %s is in the areas %v: name it once in tools/slow-areas", file, name, areas)
			}
		}
	}
}

func TestEveryPackageWithSlowCasesIsInAnArea(t *testing.T) {
	all := selections(t)
	for _, file := range testFilesWith(t, `testsuite[.]Slow`) {
		if !slices.ContainsFunc(all, func(s selection) bool { return s.dir == filepath.Dir(file) }) {
			t.Errorf("%s has cases that no area runs: add its tests to tools/slow-areas", file)
		}
	}
}

// go test passes if a name selects no test, so a renamed test would drop out unnoticed.
func TestAreasNameOnlyTestsThatExist(t *testing.T) {
	for _, s := range selections(t) {
		existing := testsIn(t, s.dir+"/*_test.go")
		if len(existing) == 0 {
			t.Errorf("the area %s names %s, which contains no tests", s.area, s.dir)
		}
		for _, name := range regexp.MustCompile(`\w+`).FindAllString(s.pattern.String(), -1) {
			if !slices.Contains(existing, name) {
				t.Errorf("the area %s names %s, which is not a test of %s", s.area, name, s.dir)
			}
		}
	}
}

// A job that GitHub ends shows no stacks of the test that hangs.
func TestTheWeeklyJobOutlastsTheTimeLimitOfItsTests(t *testing.T) {
	const setUp = 30 * time.Minute
	var workflow struct {
		Jobs map[string]struct {
			Minutes int `yaml:"timeout-minutes"`
		}
	}
	source := must.Get(os.ReadFile("../../.github/workflows/slow.yml"))
	must.NoError(t, yaml.Unmarshal(source, &workflow))
	job := time.Duration(workflow.Jobs["test"].Minutes) * time.Minute
	for _, s := range selections(t) {
		if needed := setUp + s.limit; job < needed {
			t.Fatalf("slow.yml ends the job after %s, but the area %s may need %s: change its limit, or that of tools/slow", job, s.area, needed)
		}
	}
}

func TestAnUnknownAreaIsRefusedWithTheListOfAreas(t *testing.T) {
	out, err := run(t, "../..", `tools/slow run netbot echo started`)
	if err == nil || !strings.Contains(out, `unknown area "netbot"`) || !strings.Contains(out, " netboot ") || strings.Contains(out, "started") {
		t.Errorf("%v: %s", err, out)
	}
}

func TestAnAreaRunsItsOtherPackagesAfterAFailureAndFails(t *testing.T) {
	out, err := run(t, "../..", `tools/slow run netboot sh -c 'echo "$*"; case "$*" in *pxe) exit 1; esac' sh`)
	if err == nil || !strings.Contains(out, "./internal/e2e/boot") {
		t.Errorf("%v: %s", err, out)
	}
}
