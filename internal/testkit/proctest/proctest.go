// Package proctest runs a program beside a test. It ends the program with the test, and shows its output if the test
// has failed.
package proctest

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	patience   = 2 * time.Minute
	grace      = 30 * time.Second // between a signal and SIGKILL
	shownBytes = 16 << 10
)

// Process is a program that a test has started.
type Process struct {
	*os.Process
	Log   *Log            // standard output and standard error
	Ended <-chan struct{} // closed when the program has ended and Log is complete

	command *exec.Cmd
}

// Start starts a command, and kills it when the test ends. If the command has a Stdout, that writer receives a copy of
// the log.
func Start(t testing.TB, command *exec.Cmd) *Process {
	t.Helper()
	ended := make(chan struct{})
	p := &Process{Log: &Log{}, Ended: ended, command: command}
	var output io.Writer = p.Log
	if command.Stdout != nil {
		output = io.MultiWriter(p.Log, command.Stdout)
	}
	command.Stdout = output
	command.Stderr = output
	command.WaitDelay = 5 * time.Second // a child of the program may keep the output open
	must.NoError(t, command.Start())
	p.Process = command.Process
	go func() {
		_ = command.Wait() // most programs are killed
		close(ended)
	}()
	t.Cleanup(func() {
		p.Stop(os.Kill)
		if t.Failed() {
			log := p.Log.String()
			t.Logf("the output of %s ends with:\n%s", command, log[max(0, len(log)-shownBytes):])
		}
	})
	return p
}

// Running reports whether the program has not ended yet.
func (p *Process) Running() bool {
	select {
	case <-p.Ended:
		return false
	default:
		return true
	}
}

// Stop sends a signal, and waits until the program has ended. It kills a program that ignores the signal.
func (p *Process) Stop(signal os.Signal) {
	_ = p.Signal(signal) // it may have ended
	select {
	case <-p.Ended:
	case <-time.After(grace):
		_ = p.Kill()
		<-p.Ended
	}
}

// Await repeats an attempt until it succeeds. It fails the test as soon as the program has ended.
func (p *Process) Await(t testing.TB, what string, try func() error) {
	t.Helper()
	eventually.Succeeds(t, what, patience, func() error {
		running := p.Running()
		err := try()
		if err != nil && !running {
			t.Fatalf("%s: %v; %s has ended: %s", what, err, p.command.Path, p.command.ProcessState)
		}
		return err
	})
}

// AwaitOutput waits until the program has printed a text.
func (p *Process) AwaitOutput(t testing.TB, text string) {
	t.Helper()
	p.Await(t, "the program is ready", func() error {
		if !strings.Contains(p.Log.String(), text) {
			return fmt.Errorf("it has not printed %q", text)
		}
		return nil
	})
}

// AwaitListener waits until a TCP address accepts connections.
func (p *Process) AwaitListener(t testing.TB, address string) {
	t.Helper()
	p.Await(t, "the program listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
