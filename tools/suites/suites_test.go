package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// packagesWith returns the packages in whose tests a line matches an expression.
func packagesWith(expression string) (dirs []string) {
	pattern := regexp.MustCompile("(?m)" + expression)
	for _, top := range []string{"cmd", "hardening", "internal", "systemd", "tools"} {
		must.Do(filepath.WalkDir(top, func(file string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(file, "_test.go") && pattern.Match(must.Get(os.ReadFile(file))) {
				dirs = append(dirs, "./"+filepath.Dir(file))
			}
			return err
		}))
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

func TestEverySlowTestRunsExactlyOnce(t *testing.T) {
	t.Chdir("../..")
	times := map[string]int{}
	for _, dir := range packagesWith(`^//go:build.*[ (]slow`) {
		for _, test := range must.Get(slowTestsIn(dir)) {
			times[testID(dir, test)] = 0
		}
	}
	for _, id := range must.Get(readSuites()).tests() {
		times[id]++
	}
	for id, n := range times {
		if n != 1 {
			t.Errorf("%s runs %d times: correct %s", id, n, suitesFile)
		}
	}
}

func TestSlowCasesOfQuickTestsAreInASuite(t *testing.T) {
	t.Chdir("../..")
	selected := must.Get(readSuites()).tests()
	for _, dir := range packagesWith(`testsuite[.](Slow|Choose)`) {
		if dir == "./internal/cluster" {
			continue // It only runs its slow tests one after the other.
		}
		isSelected := func(test string) bool { return slices.Contains(selected, testID(dir, test)) }
		if !slices.ContainsFunc(must.Get(testsIn(dir, quickTags)), isSelected) {
			t.Errorf("%s has cases that no suite runs: name their tests in %s", dir, suitesFile)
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
	if job := time.Duration(workflow.Jobs["test"].Minutes) * time.Minute; job < setUp+timeLimit {
		t.Errorf("slow.yml ends the job after %s, but a package may need %s", job, setUp+timeLimit)
	}
}
