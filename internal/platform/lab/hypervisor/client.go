package hypervisor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

const (
	requestTimeout = time.Minute
	pace           = 50 * time.Millisecond
)

// Status is zero while the background process does not run.
func (l Lab) Status(ctx context.Context) (supervisor.Power, error) {
	return l.Enter(ctx, supervisor.Routes{})
}

// Enter is [Lab.Status], and first has a running lab open the entrances for the routes.
func (l Lab) Enter(ctx context.Context, routes supervisor.Routes) (supervisor.Power, error) {
	reply, err := l.sendIfRunning(ctx, supervisor.Request{Verb: supervisor.Status, Routes: routes})
	if reply.Status == nil {
		return supervisor.Power{}, err
	}
	return *reply.Status, err
}

// SwitchOn starts a machine unless it is on. If necessary, it first passes the command to start. The command
// must call [Lab.Serve].
func (l Lab) SwitchOn(ctx context.Context, m supervisor.Machine, start func(*exec.Cmd) error, command ...string) error {
	if err := l.ensureRunning(ctx, start, command); err != nil {
		return hints.With(fmt.Errorf("start the lab: %w", err), "see "+l.path(supervisor.LogName))
	}
	_, err := l.Send(ctx, supervisor.Request{Verb: supervisor.Start, Machine: m})
	return err
}

// CutPower stops a machine without a shutdown.
func (l Lab) CutPower(ctx context.Context, name string) error {
	_, err := l.sendIfRunning(ctx, supervisor.Request{Verb: supervisor.Kill, Node: name})
	return err
}

// Stop cuts the power of all machines, and waits until the background process has ended.
func (l Lab) Stop(ctx context.Context) error {
	if _, err := l.sendIfRunning(ctx, supervisor.Request{Verb: supervisor.Down}); err != nil {
		return err
	}
	return wait.Every(pace).For(requestTimeout).Retry(ctx, func() error {
		lock, err := l.lock()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		filelock.Release(lock)
		return nil
	})
}

func (l Lab) ensureRunning(ctx context.Context, start func(*exec.Cmd) error, command []string) error {
	ping := func(ctx context.Context) error {
		_, err := l.Send(ctx, supervisor.Request{Verb: supervisor.Status})
		return err
	}
	if err := ping(ctx); !errors.Is(err, supervisor.ErrNoLab) {
		return err
	}
	log, err := os.OpenFile(l.path(supervisor.LogName), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	process := supervisor.Command(command, container.Environment())
	process.Dir = "/"
	process.Stderr = log
	if err := start(process); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	go func() {
		_ = process.Wait() // The log has the reason.
		cancel()
	}()
	return wait.Until(ctx, pace, ping)
}

// LoadDrill implements [drill.Tracker]. A drill ends with the background process.
func (l Lab) LoadDrill(ctx context.Context) (drill.Record, error) {
	reply, err := l.sendIfRunning(ctx, supervisor.Request{Verb: supervisor.LoadDrill})
	return reply.Drill, err
}

// SaveDrill implements [drill.Tracker].
func (l Lab) SaveDrill(ctx context.Context, r drill.Record) error {
	_, err := l.Send(ctx, supervisor.Request{Verb: supervisor.SaveDrill, Drill: r})
	return err
}

func (l Lab) sendIfRunning(ctx context.Context, r supervisor.Request) (supervisor.Reply, error) {
	reply, err := l.Send(ctx, r)
	if errors.Is(err, supervisor.ErrNoLab) {
		return supervisor.Reply{}, nil
	}
	return reply, err
}

// Send sends a request to the background process.
func (l Lab) Send(ctx context.Context, r supervisor.Request) (supervisor.Reply, error) {
	timeout := requestTimeout
	if r.Verb == supervisor.PowerOff {
		timeout += imagelab.PowerOffTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the lab in %s has not replied within %s", l, timeout))
	defer cancel()
	return supervisor.Send(ctx, string(l), r)
}
