//go:build slow

package life

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

const interrupted = 130

// command is a command line that a person has typed.
type command struct {
	*person
	line    string
	process *exec.Cmd
	shown   proctest.Log
	ended   atomic.Bool
}

// does runs a command that must succeed and show some texts. It returns all that the command has shown.
func (p *person) does(line string, texts ...string) string {
	p.t.Helper()
	return p.gets(0, line, texts...)
}

func (p *person) gets(status int, line string, texts ...string) string {
	p.t.Helper()
	return p.begins(line).requireEnd(status, texts...)
}

// confirms runs a step that has one command, with --yes.
func (p *person) confirms(step *docstest.Step, status int, texts ...string) (shown string) {
	p.t.Helper()
	step.RunWith(func(line string) { shown = p.gets(status, strings.TrimSpace(line)+" --yes", texts...) })
	return shown
}

// pastes runs a step that needs a shell, with pairs of an example and what stands for it.
func (p *person) pastes(step *docstest.Step, examples ...string) (shown string) {
	p.t.Helper()
	step.RunWith(func(script string) { shown = p.runs("set -e\n" + strings.NewReplacer(examples...).Replace(script)) })
	return shown
}

// runs runs a script, which must succeed.
func (p *person) runs(script string) string {
	p.t.Helper()
	out, err := p.shell(script).CombinedOutput()
	p.say(p.name, string(out))
	if err != nil {
		p.fail(err)
	}
	return string(out)
}

func (p *person) begins(line string) *command {
	p.t.Helper()
	p.say(p.name, "$ "+line)
	c := &command{person: p, line: line, process: p.shell("exec " + line)}
	output := must.Get(c.process.StdoutPipe())
	c.process.Stderr = c.process.Stdout
	must.NoError(p.t, c.process.Start())
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			p.say(p.name, "  "+lines.Text())
			fmt.Fprintln(&c.shown, lines.Text())
		}
		_ = c.process.Wait() // requireEnd checks the status.
		c.ended.Store(true)
	})
	p.t.Cleanup(func() {
		output.Close()
		reading.Wait()
	})
	return c
}

func (p *person) shell(script string) *exec.Cmd {
	shell := exec.CommandContext(p.t.Context(), "sh", "-c", script)
	shell.Dir = p.home
	shell.Env = p.variables
	return shell
}

// logsIn returns another shell of the person, which has the variables of imagebuild login.
func (p *person) logsIn() *person {
	p.t.Helper()
	const line = "imagebuild login prod"
	p.say(p.name, `$ eval "$(`+line+`)"`)
	login := p.shell(`printed=$(` + line + `) && eval "$printed" && env -0`)
	login.Stderr = p.output
	variables, err := login.Output()
	if err != nil {
		p.fail(err)
	}
	shell := *p
	shell.variables = strings.Split(strings.TrimSuffix(string(variables), "\x00"), "\x00")
	return &shell
}

func (c *command) signal(s os.Signal) {
	c.t.Helper()
	c.say(c.name, "signal: "+s.String())
	if err := c.process.Process.Signal(s); err != nil {
		c.fail(err)
	}
}

func (c *command) hasShown(text string) bool { return strings.Contains(c.shown.String(), text) }

func (c *command) awaitOutput(text string) {
	c.t.Helper()
	eventually.Within(patience, func() bool { return c.ended.Load() || c.hasShown(text) })
	if !c.hasShown(text) {
		c.fail(fmt.Errorf("%s has not shown %q", c.line, text))
	}
}

// awaitEnd returns the exit status. A command that hangs is made to show its stacks.
func (c *command) awaitEnd() int {
	c.t.Helper()
	if eventually.Within(patience, c.ended.Load) {
		return c.process.ProcessState.ExitCode()
	}
	c.signal(syscall.SIGQUIT)
	eventually.True(c.t, c.line+" has ended", patience, c.ended.Load)
	return -1
}

func (c *command) requireEnd(status int, texts ...string) string {
	c.t.Helper()
	var errs []error
	if got := c.awaitEnd(); got != status {
		errs = append(errs, fmt.Errorf("%s has ended with the status %d, want %d", c.line, got, status))
	}
	for _, text := range texts {
		if !c.hasShown(text) {
			errs = append(errs, fmt.Errorf("%s has not shown %q", c.line, text))
		}
	}
	if len(errs) > 0 {
		c.fail(errors.Join(errs...))
	}
	return c.shown.String()
}

func (p *person) fail(err error) {
	p.t.Helper()
	p.t.Fatalf("%s: %v", p.name, err)
}
