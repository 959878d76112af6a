package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

type suites []*suite

type suite struct {
	name   string
	atOnce int // packages
	rows   []*row
}

// row has either tools, or tests of one package.
type row struct {
	area  string
	tools []string
	dir   string
	tests []string
}

// job is one call of go test. The tests of a package run together, because they share what they bake and build.
type job struct {
	dir   string
	tests []string
}

func testID(dir, test string) string { return dir + " " + test }

func (s *suite) jobs() []job {
	var jobs []job
	for _, r := range s.rows {
		i := slices.IndexFunc(jobs, func(j job) bool { return j.dir == r.dir })
		switch {
		case i >= 0:
			jobs[i].tests = append(jobs[i].tests, r.tests...)
		case len(r.tests) > 0:
			jobs = append(jobs, job{r.dir, slices.Clone(r.tests)})
		}
	}
	return jobs
}

// choose returns an area as a suite of its own.
func (all suites) choose(name, area string) (suites, error) {
	switch {
	case name != "" && area != "":
		return nil, errors.New("name either a suite or an area")
	case name != "":
		i := slices.Index(all.names(), name)
		if i < 0 {
			return nil, fmt.Errorf("unknown suite %q\nhint: SUITE is one of: %s", name, strings.Join(all.names(), " "))
		}
		return suites{all[i]}, nil
	case area != "":
		rows := slices.DeleteFunc(all.rows(), func(r *row) bool { return r.area != area })
		if len(rows) == 0 {
			return nil, fmt.Errorf("unknown area %q\nhint: AREA is one of: %s", area, strings.Join(all.areas(), " "))
		}
		return suites{{name: "area-" + area, atOnce: 1, rows: rows}}, nil
	}
	return all, nil
}

func (all suites) names() (names []string) {
	for _, s := range all {
		names = append(names, s.name)
	}
	return names
}

func (all suites) rows() (rows []*row) {
	for _, s := range all {
		rows = append(rows, s.rows...)
	}
	return rows
}

func (all suites) areas() (areas []string) {
	for _, r := range all.rows() {
		areas = append(areas, r.area)
	}
	slices.Sort(areas)
	return slices.Compact(areas)
}

func (all suites) tools() (tools []string) {
	for _, r := range all.rows() {
		tools = append(tools, r.tools...)
	}
	return tools
}

func (all suites) tests() (ids []string) {
	for _, r := range all.rows() {
		for _, test := range r.tests {
			ids = append(ids, testID(r.dir, test))
		}
	}
	return ids
}
