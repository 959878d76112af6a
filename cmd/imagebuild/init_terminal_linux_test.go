package main

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestQuestionKeepsItsLinesAndLosesEscapeSequences(t *testing.T) {
	keyboard, terminal := commandtest.Terminal(t)
	var screen strings.Builder
	c := newInitCommand()
	c.SetContext(t.Context())
	c.SetIn(terminal)
	c.SetErr(&screen)
	must.Get(keyboard.WriteString("tpm\n"))

	answer := must.Get(initTerminal(c).Ask("It has a price.\nUnsealing [\x1b[2J]:", false))
	if answer != "tpm" || !strings.HasPrefix(screen.String(), "It has a price.\nUnsealing") || strings.Contains(screen.String(), "\x1b") {
		t.Errorf("the answer is %q, and the screen shows %q", answer, screen.String())
	}
}
