package hypervisor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
)

const (
	requestTimeout = time.Minute
	maxMessage     = 64 << 10
	pace           = 50 * time.Millisecond
)

// request asks only for the status if it is zero. Each connection carries one request and one reply.
type request struct {
	SwitchOn *Machine
	CutPower string
	Quit     bool
}

type reply struct {
	Status Status
	Error  string
}

// Status is zero while the background process does not run.
type Status struct {
	Proxy string   // the URL of the HTTP proxy that reaches the machines
	On    []string // the names of the machines that have power
	// Restarts counts, by name, how often each of them has restarted by itself since it was switched on.
	Restarts map[string]int
}

// Status asks the background process.
func (l Lab) Status(ctx context.Context) (Status, error) { return l.askIfRunning(ctx, request{}) }

// SwitchOn starts a machine unless it is on. If necessary, it first runs the command, which must call [Lab.Serve].
func (l Lab) SwitchOn(ctx context.Context, m Machine, command []string) error {
	if err := l.ensureRunning(ctx, command); err != nil {
		return hints.With(fmt.Errorf("start the lab: %w", err), "see "+l.path(logFile))
	}
	_, err := l.ask(ctx, request{SwitchOn: &m})
	return err
}

// CutPower stops a machine without a shutdown.
func (l Lab) CutPower(ctx context.Context, name string) error {
	_, err := l.askIfRunning(ctx, request{CutPower: name})
	return err
}

// Stop cuts the power of all machines, and waits until the background process has ended.
func (l Lab) Stop(ctx context.Context) error {
	if _, err := l.askIfRunning(ctx, request{Quit: true}); err != nil {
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
		return lock.Close()
	})
}

func (l Lab) ensureRunning(ctx context.Context, command []string) error {
	if _, err := l.ask(ctx, request{}); !isNotRunning(err) {
		return err
	}
	log, err := os.OpenFile(l.path(logFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	process := exec.Command(command[0], command[1:]...)
	process.Dir = "/"
	process.Env = container.Environment() // It outlives this command, so it must not keep a token.
	process.Stderr = log
	process.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := process.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	go func() {
		_ = process.Wait() // The log has the reason.
		cancel()
	}()
	return wait.Until(ctx, pace, func(ctx context.Context) error {
		_, err := l.ask(ctx, request{})
		return err
	})
}

func isNotRunning(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
}

func (l Lab) askIfRunning(ctx context.Context, r request) (Status, error) {
	status, err := l.ask(ctx, r)
	if isNotRunning(err) {
		return Status{}, nil
	}
	return status, err
}

func (l Lab) ask(ctx context.Context, r request) (Status, error) {
	dir, err := os.Open(string(l))
	if err != nil {
		return Status{}, err
	}
	defer dir.Close()
	conn, err := net.Dial("unix", socketIn(dir))
	if err != nil {
		return Status{}, fmt.Errorf("connect to the lab in %s: %w", l, err)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })

	var answer reply
	err = json.NewEncoder(conn).Encode(r)
	if err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&answer)
	}
	if err != nil {
		return Status{}, fmt.Errorf("ask the lab in %s: %w", l, cmp.Or(ctx.Err(), err))
	}
	if answer.Error != "" {
		return Status{}, errors.New(answer.Error)
	}
	return answer.Status, nil
}
