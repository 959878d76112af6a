package main

import (
	"errors"
	"fmt"
	"go/build"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const suitesFile = "tools/slow-suites"

var (
	quickTags = []string{"bake", "boot"}
	slowTags  = []string{"bake", "boot", "slow"}

	heading         = regexp.MustCompile(`^suite (\w+), ([1-9]) at a time$`)
	testDeclaration = regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)
)

func readSuites() (suites, error) {
	text, err := os.ReadFile(suitesFile)
	if err != nil {
		return nil, err
	}
	var all suites
	for i, line := range strings.Split(string(text), "\n") {
		if err := all.add(strings.TrimSpace(line)); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", suitesFile, i+1, err)
		}
	}
	for _, r := range all.rows() {
		if r.dir == "" || len(r.tests) > 0 {
			continue
		}
		slow, err := slowTestsIn(r.dir)
		if err != nil {
			return nil, err
		}
		taken := all.tests()
		r.tests = slices.DeleteFunc(slow, func(test string) bool { return slices.Contains(taken, testID(r.dir, test)) })
	}
	return all, nil
}

func (all *suites) add(line string) error {
	if line == "" || strings.HasPrefix(line, "#") {
		return nil
	}
	if parts := heading.FindStringSubmatch(line); parts != nil {
		atOnce, _ := strconv.Atoi(parts[2]) // It is a digit.
		*all = append(*all, &suite{name: parts[1], atOnce: atOnce})
		return nil
	}
	words := strings.Fields(line)
	if len(*all) == 0 || len(words) < 2 || words[0] == "suite" {
		return errors.New(`write "suite NAME, N at a time", and below it "AREA PACKAGE [TEST...]"`)
	}
	r, err := newRow(words[0], words[1], words[2:])
	if err != nil {
		return err
	}
	s := (*all)[len(*all)-1]
	s.rows = append(s.rows, r)
	return nil
}

func newRow(area, subject string, names []string) (*row, error) {
	if subject == "tools" {
		return &row{area: area, tools: names}, nil
	}
	existing, err := testsIn(subject, slowTags)
	if err != nil {
		return nil, err
	}
	if slices.Equal(names, []string{"*"}) {
		names = existing
	}
	for _, name := range names {
		if !slices.Contains(existing, name) {
			return nil, fmt.Errorf("%s is not a test of %s", name, subject)
		}
	}
	return &row{area: area, dir: subject, tests: names}, nil
}

// slowTestsIn returns the tests that make test does not compile.
func slowTestsIn(dir string) ([]string, error) {
	quick, err := testsIn(dir, quickTags)
	if err != nil {
		return nil, err
	}
	all, err := testsIn(dir, slowTags)
	return slices.DeleteFunc(all, func(test string) bool { return slices.Contains(quick, test) }), err
}

// testsIn reads the sources, because go test -list would link each package twice.
func testsIn(dir string, tags []string) ([]string, error) {
	compiler := build.Default
	compiler.BuildTags = tags
	p, err := compiler.ImportDir(dir, 0)
	if _, isEmpty := errors.AsType[*build.NoGoError](err); err != nil && !isEmpty {
		return nil, err
	}
	var tests []string
	for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		source, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			return nil, err
		}
		for _, match := range testDeclaration.FindAllSubmatch(source, -1) {
			tests = append(tests, string(match[1]))
		}
	}
	return tests, nil
}
