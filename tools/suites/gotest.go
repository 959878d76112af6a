package main

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/tools/testreport/testrun"
)

const (
	allowedSkips = "tools/allowed-skips"
	// timeLimit only ends a package that hangs.
	timeLimit = 5 * time.Hour
)

// run calls go test, and keeps its events in a file.
func (j job) run(ctx context.Context, goTest []string, eventsFile string, report io.Writer, ended testrun.Observer) error {
	file, err := os.Create(eventsFile)
	if err != nil {
		return err
	}
	defer file.Close()
	pattern := "^(" + strings.Join(j.tests, "|") + ")$"
	own := []string{"-json", "-tags", strings.Join(slowTags, ","), "-timeout", timeLimit.String(), "-run", pattern, j.dir}
	command := exec.CommandContext(ctx, goTest[0], slices.Concat(goTest[1:], own)...)
	// go test passes no signal on to the test.
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGINT) }
	command.WaitDelay = time.Minute
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	command.Stderr = command.Stdout
	if err := command.Start(); err != nil {
		return err
	}
	verdict := testrun.Report(report, io.TeeReader(events, file), allowedSkips, ended)
	if errors.Is(verdict, testrun.ErrNoTest) {
		verdict = nil // All skips were allowed. The caller notices a test that has not ended.
	}
	events.Close() // After an error, nobody reads the rest.
	return cmp.Or(verdict, command.Wait())
}
