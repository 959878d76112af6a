package docstest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Guide is a page that a test follows.
type Guide struct {
	Page
	Steps []*Step // all its blocks of commands

	t testing.TB
}

// Step is a block of commands.
type Step struct {
	Block
	Place  string   // "docs/start/lab.md:12"
	Prints []string // the lines of the text blocks between it and the next step, for [Missing]

	ran atomic.Bool
}

// Follow opens a page, with its path from the project's root. The test fails at its end unless it has run every block that is
// marked with its name. It may also run other blocks. A subtest also has the names of the tests above it.
func Follow(t testing.TB, page string) *Guide {
	t.Helper()
	text := Read(t, tooltest.Root(t), page)[0].Text
	return follow(t, Page{page, WithKeys(text)})
}

func follow(t testing.TB, page Page) *Guide {
	g := &Guide{Page: page, t: t}
	for _, b := range page.Blocks() {
		switch {
		case b.Language == "sh":
			g.Steps = append(g.Steps, &Step{Block: b, Place: fmt.Sprint(page.Name, ":", b.Line)})
		case b.Language == "text" && len(g.Steps) > 0:
			last := g.Steps[len(g.Steps)-1]
			last.Prints = append(last.Prints, strings.Split(strings.TrimSpace(b.Text), "\n")...)
		}
	}
	t.Cleanup(g.requireAllRun)
	return g
}

func (g *Guide) requireAllRun() {
	if g.t.Failed() || g.t.Skipped() {
		return
	}
	for _, s := range g.Steps {
		isOurs := strings.HasPrefix(g.t.Name()+"/", s.Test+"/")
		if isOurs && !s.ran.Load() {
			g.t.Errorf("%s is marked with %s, which has not run it:\n%s", s.Place, s.Test, s.Text)
		}
	}
}

// Step returns the first step with a text that has not run yet. If all have, it returns the last of them.
func (g *Guide) Step(containing string) *Step {
	g.t.Helper()
	var found *Step
	for _, s := range g.Steps {
		if !strings.Contains(s.Text, containing) {
			continue
		}
		found = s
		if !s.ran.Load() {
			break
		}
	}
	if found == nil {
		g.t.Fatalf("%s has no commands with %q", g.Name, containing)
	}
	return found
}

// File returns the first block with a text that has no commands, such as a file that the reader is told to write.
func (g *Guide) File(containing string) string {
	g.t.Helper()
	for _, b := range g.Blocks() {
		if b.Language != "sh" && strings.Contains(b.Text, containing) {
			return b.Text
		}
	}
	g.t.Fatalf("%s has no file with %q", g.Name, containing)
	return ""
}

// RunWith counts the step as run, and gives its commands to a function that must execute them all, for example in a container.
// On this machine, use a [Shell].
func (s *Step) RunWith(execute func(commands string)) {
	s.ran.Store(true)
	execute(s.Text)
}
