package docstest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Program is one of ours, for tests of what is written about it. Root makes its commands anew: a call leaves its flags in them.
type Program struct {
	Name string
	Root func() *cobra.Command
	// Files exist, empty, in the working directory of the calls, for arguments whose meaning depends on that.
	Files []string
}

// Documented holds each call in the documentation, whose pages lie below a root, to be one that the program takes.
func (p Program) Documented(t *testing.T, root string) {
	t.Helper()
	pages := AllPages(t, root)
	p.enterWorkstation(t)
	n := 0
	for _, page := range pages {
		n += p.checkCalls(t, page)
	}
	if n < 20 {
		t.Errorf("only %d calls of %s were found in the documentation", n, p.Name)
	}
}

// Teaches says what the help of a program's commands leaves out: each says at length what it does, and shows how it is called.
// The examples are calls as the program takes them.
func (p Program) Teaches(t *testing.T) {
	t.Helper()
	p.enterWorkstation(t)
	for _, c := range withDescendants(p.Root()) {
		if c.Hidden || c.Name() == "help" || c.Name() == "completion" || c.HasParent() && c.Parent().Name() == "completion" {
			continue
		}
		if c.Short == "" || c.Long == "" || c.Example == "" && !c.HasSubCommands() {
			t.Errorf("%s --help does not teach: it needs a Short, a Long and an Example", c.CommandPath())
		}
		p.checkCalls(t, pageWith(c.CommandPath()+" --help", c.Example))
	}
}

// Refuses requires that each block would fail [Program.Documented] with an error that contains a text.
func (p Program) Refuses(t *testing.T, blocks map[string]string) {
	t.Helper()
	p.enterWorkstation(t)
	for block, want := range blocks {
		var err error
		for _, call := range pageWith("a page", block).Calls(t, p.Name) {
			err = errors.Join(err, p.refusal(call))
		}
		if err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", block, err, want)
		}
	}
}

func pageWith(name, commands string) Page { return Page{name, "```sh\n" + commands + "\n```"} }

func (p Program) enterWorkstation(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, file := range p.Files {
		must.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
		must.NoError(t, os.WriteFile(file, nil, 0o600))
	}
}

// checkCalls returns the number of calls on a page.
func (p Program) checkCalls(t *testing.T, page Page) int {
	t.Helper()
	calls := page.Calls(t, p.Name)
	for _, call := range calls {
		if err := p.refusal(call); err != nil {
			t.Errorf("%s: %s: %v", page.Name, call.Text, err)
		}
	}
	return len(calls)
}

// refusal returns what the program has against a call. A whole call passes through all that precedes the command's RunE. Of any
// other, only the names of the command and of its flags count.
func (p Program) refusal(call Call) error {
	root := p.Root()
	if !call.IsWhole {
		return unknownName(root, call.Args)
	}
	for _, c := range withDescendants(root) {
		c.RunE = func(*cobra.Command, []string) error { return nil }
	}
	root.SetArgs(call.Args)
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	return commandline.Execute(context.Background(), root)
}

func unknownName(root *cobra.Command, args []string) error {
	root.InitDefaultHelpCmd()
	command, rest, err := root.Find(args)
	if err != nil {
		return err
	}
	if command == root && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") {
		return fmt.Errorf("no command %s", rest[0])
	}
	for _, word := range rest {
		if word == "--" {
			break
		}
		flag, isFlag := strings.CutPrefix(word, "--")
		name, _, _ := strings.Cut(flag, "=")
		if isFlag && name != "help" && name != "version" && command.Flag(name) == nil {
			return fmt.Errorf("%s has no flag --%s", command.CommandPath(), name)
		}
	}
	return nil
}

func withDescendants(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, child := range c.Commands() {
		all = append(all, withDescendants(child)...)
	}
	return all
}

// Completes holds what a shell is told behind each line to have a word.
func (p Program) Completes(t *testing.T, words map[string]string) {
	t.Helper()
	for line, want := range words {
		var out bytes.Buffer
		c := p.Root()
		c.SetOut(&out)
		c.SetArgs(append(append([]string{"__complete"}, strings.Fields(line)...), ""))
		if err := c.Execute(); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s %s <Tab>: %v %s", p.Name, line, err, out.String())
		}
	}
}

// Grouped requires that the help of a program lists each of its commands in a group, except the version.
func Grouped(t testing.TB, root *cobra.Command) {
	t.Helper()
	for _, c := range root.Commands() {
		if c.GroupID == "" && !c.Hidden && c.Name() != "version" {
			t.Errorf("%s is in no group of the help: add it with commandline.Group", c.CommandPath())
		}
	}
}
