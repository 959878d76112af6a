package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/tools/testreport/testrun"
)

type runner struct {
	out    io.Writer
	goTest []string
	again  bool // Earlier results do not count.
	isArea bool // An area always runs as a whole.
}

// runAll continues after a suite that has failed.
func (r runner) runAll(ctx context.Context, chosen suites) error {
	var errs []error
	for _, s := range chosen {
		err := r.run(ctx, s)
		if ctx.Err() != nil {
			return errors.New("interrupted\nhint: run the command again to continue, but without AGAIN")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s has failed:\n%w", s.name, err))
		}
	}
	return errors.Join(errs...)
}

// open returns the record to continue, or else a new one in an empty directory.
func (r runner) open(s *suite) (record, error) {
	now, err := currentSubject()
	if err != nil {
		return record{}, err
	}
	if mayContinue := !r.again && !r.isArea && now.Commit != ""; mayContinue {
		earlier, err := readRecord(s.name)
		if err != nil || earlier.Subject == now {
			return earlier, err
		}
		if edited, ok := editedTests(earlier.Subject, now); ok {
			return earlier.movedTo(now, s, edited), nil
		}
	}
	fresh := record{Schema: schema}.movedTo(now, s, nil)
	dir := filepath.Join(resultsDir, s.name)
	if err := os.RemoveAll(dir); err != nil {
		return record{}, err
	}
	return fresh, os.MkdirAll(dir, 0o755)
}

// suiteRun is one run of one suite.
type suiteRun struct {
	runner
	name string

	mu     sync.Mutex
	record record
	errs   []error
}

func (r runner) run(ctx context.Context, s *suite) error {
	opened, err := r.open(s)
	if err != nil {
		return err
	}
	if opened.Result == "passed" {
		fmt.Fprintf(r.out, "%s has passed on %s already. AGAIN=1 repeats it.\n", s.name, opened.Subject.revision())
		return nil
	}
	fmt.Fprintf(r.out, "Running %s on %s.\n", s.name, opened.Subject.revision())
	opened.Runs++
	opened.Result = "unfinished"
	opened.Updated = time.Now()
	sr := &suiteRun{runner: r, name: s.name, record: opened}
	sr.save()
	sr.runJobs(ctx, s)
	switch {
	case ctx.Err() != nil:
	case len(sr.errs) > 0:
		sr.record.Result = "failed"
	default:
		sr.record.Result = "passed"
	}
	sr.save()
	fmt.Fprintf(r.out, "%s: %s after %.1f minutes.\n\n", s.name, sr.record.Result, sr.record.Seconds/60)
	return errors.Join(sr.errs...)
}

func (r *suiteRun) runJobs(ctx context.Context, s *suite) {
	queue := make(chan job, len(s.rows))
	for _, j := range s.jobs() {
		j.tests = r.remaining(j)
		if len(j.tests) > 0 {
			queue <- j
		}
	}
	close(queue)
	var workers sync.WaitGroup
	for range s.atOnce {
		workers.Go(func() {
			for j := range queue {
				r.runJob(ctx, j)
			}
		})
	}
	workers.Wait()
}

func (r *suiteRun) remaining(j job) []string {
	return slices.DeleteFunc(slices.Clone(j.tests), func(test string) bool {
		verdict := r.record.Tests[testID(j.dir, test)].Verdict
		return verdict == testrun.Passed || verdict == testrun.Skipped
	})
}

func (r *suiteRun) runJob(ctx context.Context, j job) {
	if ctx.Err() != nil {
		return
	}
	name := fmt.Sprintf("%s.%d.json", strings.ReplaceAll(filepath.Clean(j.dir), "/", "-"), r.record.Runs)
	events := filepath.Join(resultsDir, r.name, name)
	var report bytes.Buffer
	err := j.run(ctx, r.goTest, events, &report, func(test string, o testrun.Outcome) { r.note(testID(j.dir, test), o) })
	if ctx.Err() != nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintln(r.out, report.String())
	left := r.remaining(j)
	switch {
	case err == nil && len(left) == 0:
		return
	case err == nil:
		err = fmt.Errorf("these tests have not run: %s", strings.Join(left, " "))
	case len(left) == 0: // The package has failed outside of its tests, so the next run must not leave it out.
		for _, test := range j.tests {
			r.record.Tests[testID(j.dir, test)] = testrun.Outcome{Verdict: testrun.Failed}
		}
		r.save()
	}
	r.errs = append(r.errs, fmt.Errorf("%s: %w", events, err))
}

// note saves each outcome at once, so that a run that is killed loses only the running tests.
func (r *suiteRun) note(id string, o testrun.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintf(r.out, "%-10s %6.0f s  %s\n", o.Verdict, o.Seconds, id)
	r.record.Tests[id] = o
	r.save()
}

func (r *suiteRun) save() {
	if now, err := currentSubject(); err != nil || now != r.record.Subject {
		r.record.Subject.Changes = "edited during the run"
	}
	r.record.Seconds += time.Since(r.record.Updated).Seconds()
	r.record.Updated = time.Now()
	if err := r.record.write(r.name); err != nil {
		r.errs = append(r.errs, err)
	}
}
