package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/tools/testreport/testrun"
)

const (
	// resultsDir has a directory for each suite, with its record and the events of go test.
	resultsDir = ".build/slow"
	schema     = "strongroom.suite/v1"
)

// record is what all runs of a suite on one subject have found.
type record struct {
	Schema  string    `json:"schema"`
	Subject subject   `json:"subject"`
	Result  string    `json:"result"` // passed, failed or unfinished
	Updated time.Time `json:"updated"`
	Runs    int       `json:"runs"`
	Seconds float64   `json:"seconds"`
	// Tests has an entry for each test of the suite. Its verdict is empty until the test has ended.
	Tests map[string]testrun.Outcome `json:"tests"`
}

func recordPath(suite string) string { return filepath.Join(resultsDir, suite, "result.json") }

// readRecord returns a record without runs if there is none.
func readRecord(suite string) (record, error) {
	var r record
	content, err := os.ReadFile(recordPath(suite))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if json.Unmarshal(content, &r) != nil || r.Schema != schema {
		return r, fmt.Errorf("%s does not have the format %s\nhint: remove it", recordPath(suite), schema)
	}
	return r, nil
}

func (r record) write(suite string) error {
	content, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(recordPath(suite), append(content, '\n'), 0o644)
}

// movedTo returns the record for another subject, without the outcomes of the edited packages.
func (r record) movedTo(now subject, s *suite, edited []string) record {
	earlier := r.Tests
	r.Subject = now
	r.Result = "unfinished"
	r.Tests = map[string]testrun.Outcome{}
	for _, j := range s.jobs() {
		for _, test := range j.tests {
			id := testID(j.dir, test)
			r.Tests[id] = earlier[id]
			if slices.Contains(edited, j.dir) {
				r.Tests[id] = testrun.Outcome{}
			}
		}
	}
	return r
}

func (r record) count(verdict testrun.Verdict) (n int) {
	for _, outcome := range r.Tests {
		if outcome.Verdict == verdict {
			n++
		}
	}
	return n
}

const tableHeader = "| Suite | Commit | Server | Date | Result | Tests passed | With skips | Runs | Minutes |\n" +
	"|---|---|---|---|---|---|---|---|---|\n"

// printTable prints a row for each suite. A suite without a record gets its row from earlierRows, if it has one there.
func printTable(out io.Writer, all suites, earlierRows map[string]string) error {
	fmt.Fprint(out, tableHeader)
	for _, s := range all {
		r, err := readRecord(s.name)
		if err != nil {
			return err
		}
		if r.Runs == 0 {
			fmt.Fprint(out, cmp.Or(earlierRows[s.name], "| "+s.name+" | | | | not run | | | | |\n"))
			continue
		}
		fmt.Fprintf(out, "| %s | %s | %s | %s | %s | %d of %d | %d | %d | %.1f |\n", s.name, r.Subject.revision(), r.Subject.Server,
			r.Updated.Format(time.DateOnly), r.Result, r.count(testrun.Passed), len(r.Tests), r.count(testrun.Skipped), r.Runs, r.Seconds/60)
	}
	return nil
}
