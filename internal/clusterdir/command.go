package clusterdir

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// Command is a program that a step runs. It runs in the cluster's directory, and cannot ask questions.
type Command struct {
	Program   string // empty: imagebuild
	Arguments []string
	// Keys lets the program decrypt the directory's private keys.
	Keys        bool
	Environment []string // further variables, as NAME=VALUE
	Input       io.Reader
	// Result gets the standard output. A command with a result is not announced.
	Result io.Writer
	// Log gets what would otherwise go to [Run.Output].
	Log io.Writer
}

// cleanupTime is how long an interrupted program may take to release its locks and save its state.
const cleanupTime = 2 * time.Minute

// Execute shows a command line, and runs it. The error wraps an [exec.ExitError] if the program has failed.
func (r *Run) Execute(ctx context.Context, c Command) error {
	own, err := r.Access.Environment(c.Keys)
	if err != nil {
		return err
	}
	// The user's shell may be logged in to another cluster.
	inherited := variables.WithoutVault(os.Environ())

	name := filepath.Base(cmp.Or(c.Program, "imagebuild"))
	line := hints.Quote(append([]string{name}, c.Arguments...)...)
	if c.Result == nil {
		r.Say("$ " + line)
		r.Progress.Show(progress.State{Detail: "running " + line})
		defer r.Progress.Show()
	}
	process := exec.CommandContext(ctx, cmp.Or(c.Program, r.Program), c.Arguments...)
	process.Dir = string(r.Dir)
	process.Env = slices.Concat(inherited, own, c.Environment)
	process.Stdin = c.Input
	process.Stderr = cmp.Or(c.Log, r.Output)
	process.Stdout = cmp.Or(c.Result, process.Stderr)
	process.WaitDelay = cleanupTime
	interruptOnce(process)
	if err := process.Run(); err != nil {
		return fmt.Errorf("%s: %w", line, cmp.Or(context.Cause(ctx), err))
	}
	return nil
}

// Login logs in at a node that serves now.
func (r *Run) Login(ctx context.Context, role string) (*Login, error) {
	v, err := r.Observe(ctx)
	if err != nil {
		return nil, err
	}
	return r.Access.Login(ctx, v, role)
}
