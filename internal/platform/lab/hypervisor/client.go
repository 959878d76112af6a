package hypervisor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

const (
	requestTimeout = time.Minute
	pace           = 50 * time.Millisecond
)

// Status is zero while the background process does not run.
func (l Lab) Status(ctx context.Context) (Power, error) {
	return l.Enter(ctx, Routes{})
}

// Enter is [Lab.Status], and first has a running lab open the entrances for the routes.
func (l Lab) Enter(ctx context.Context, routes Routes) (Power, error) {
	reply, err := l.sendIfRunning(ctx, Request{Verb: Status, Routes: routes})
	if reply.Status == nil {
		return Power{}, err
	}
	return *reply.Status, err
}

// SwitchOn starts a machine unless it is on. If necessary, it first passes the command to start. The command
// must call [Lab.Serve].
func (l Lab) SwitchOn(ctx context.Context, m Machine, start func(*exec.Cmd) error, command ...string) error {
	if err := l.ensureRunning(ctx, start, command); err != nil {
		return hints.With(fmt.Errorf("start the lab: %w", err), "see "+l.path(logFile))
	}
	_, err := l.Send(ctx, Request{Verb: Start, Machine: m})
	return err
}

// CutPower stops a machine without a shutdown.
func (l Lab) CutPower(ctx context.Context, name string) error {
	_, err := l.sendIfRunning(ctx, Request{Verb: Kill, Node: name})
	return err
}

// Stop cuts the power of all machines, and waits until the background process has ended.
func (l Lab) Stop(ctx context.Context) error {
	if _, err := l.sendIfRunning(ctx, Request{Verb: Down}); err != nil {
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
		_, err := l.Send(ctx, Request{Verb: Status})
		return err
	}
	if err := ping(ctx); !errors.Is(err, errNoLab) {
		return err
	}
	log, err := os.OpenFile(l.path(logFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	process := exec.Command(command[0], command[1:]...)
	process.Env = container.Environment()                    // The process outlives its caller, so it must not get a token.
	process.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // It gets no signals of the terminal.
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
	reply, err := l.sendIfRunning(ctx, Request{Verb: LoadDrill})
	return reply.Drill, err
}

// SaveDrill implements [drill.Tracker].
func (l Lab) SaveDrill(ctx context.Context, r drill.Record) error {
	_, err := l.Send(ctx, Request{Verb: SaveDrill, Drill: r})
	return err
}

func (l Lab) sendIfRunning(ctx context.Context, r Request) (Reply, error) {
	reply, err := l.Send(ctx, r)
	if errors.Is(err, errNoLab) {
		return Reply{}, nil
	}
	return reply, err
}

// Send sends a request to the background process.
func (l Lab) Send(ctx context.Context, r Request) (Reply, error) {
	timeout := requestTimeout
	if r.Verb == PowerOff {
		timeout += imagelab.PowerOffTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the lab in %s has not replied within %s", l, timeout))
	defer cancel()
	conn, err := dial(string(l))
	if err != nil {
		return Reply{}, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })
	defer stop()
	if err := json.NewEncoder(conn).Encode(r); err != nil {
		return Reply{}, fmt.Errorf("connect to the lab: %w", err)
	}
	var reply Reply
	err = json.NewDecoder(conn).Decode(&reply)
	switch {
	case ctx.Err() != nil:
		return Reply{}, context.Cause(ctx)
	case err != nil:
		return Reply{}, fmt.Errorf("the lab is down: %w", err)
	case reply.Error != "":
		return reply, errors.New(reply.Error)
	}
	return reply, nil
}
