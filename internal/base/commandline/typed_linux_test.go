package commandline_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestMain is a changing command if UNATTENDED is set.
func TestMain(m *testing.M) {
	unattended, isCommand := os.LookupEnv("UNATTENDED")
	if !isCommand {
		os.Exit(m.Run())
	}
	c := &cobra.Command{Run: func(c *cobra.Command, _ []string) {
		switch err := commandline.ConfirmPlan(c, commandline.Plan{}); {
		case err == nil:
			fmt.Fprintln(os.Stderr, "acted")
		case errors.Is(err, commandline.ErrPreviewed):
			fmt.Fprintln(os.Stderr, "previewed")
		}
	}}
	must.Do(commandline.Changes(c, commandline.Change{Unattended: commandline.Unattended(unattended)}).Execute())
}

func TestOnATerminalPeopleAreAskedAndReleasedScriptsAreNot(t *testing.T) {
	const (
		prompt = "-ic"
		script = "-c"
		asks   = commandtest.Question
	)
	for _, c := range []struct {
		shell, line string
		unattended  commandline.Unattended
		want        string
	}{
		{prompt, `"$CHANGE"`, commandline.Acts, asks},
		{prompt, `"$CHANGE" | cat`, commandline.Acts, asks},
		{prompt, `result=$("$CHANGE")`, commandline.Acts, asks},
		{prompt, `timeout 100 "$CHANGE"`, commandline.Acts, asks},
		{prompt, `"$CHANGE"`, commandline.Previews, asks},
		{prompt, `sh -c '"$CHANGE"; exit'`, commandline.Acts, "acted"},
		{prompt, `result=$(sh -c '"$CHANGE"; exit')`, commandline.Acts, "acted"},
		{script, `"$CHANGE"`, commandline.Acts, "acted"},
		{script, `exec "$CHANGE"`, commandline.Acts, "acted"},
		{script, `timeout 100 "$CHANGE"`, commandline.Acts, "acted"},
		{script, `"$CHANGE"`, commandline.Previews, "previewed"},
		{script, `"$CHANGE"`, commandline.ActsWithoutTerminal, asks},
		{script, `"$CHANGE" </dev/null`, commandline.ActsWithoutTerminal, "acted"},
		{script, `"$CHANGE"`, commandline.Refuses, asks},
	} {
		shell := exec.Command("bash", "--norc", c.shell, c.line+"; exit")
		shell.Env = append(os.Environ(), "HISTFILE=", "CHANGE="+must.Get(os.Executable()), "UNATTENDED="+string(c.unattended))
		_, screen := commandtest.Session(t, shell, "no\n")
		if !strings.Contains(screen, c.want) || c.want == asks && strings.Contains(screen, "acted") {
			t.Errorf("bash %s %s, of the kind %q: got %q, want %q", c.shell, c.line, c.unattended, screen, c.want)
		}
	}
}
