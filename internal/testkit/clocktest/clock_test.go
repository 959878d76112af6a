package clocktest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

const tellArgument = "tell-the-time"

// TestMain answers each line with the time if a test has started this program.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] != tellArgument {
		m.Run()
		return
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(time.Now().Unix())
	}
}

// startTeller returns a function that asks a running program how many days it is ahead.
func startTeller(t *testing.T, argv []string) (daysAhead func() int) {
	command := exec.Command(argv[0], append(argv[1:], tellArgument)...)
	questions := must.Get(command.StdinPipe())
	answers := must.Get(command.StdoutPipe())
	must.NoError(t, command.Start())
	t.Cleanup(func() {
		questions.Close()
		must.NoError(t, command.Wait())
	})
	return func() int {
		var seconds int64
		must.Get(fmt.Fprintln(questions))
		must.Get(fmt.Fscanln(answers, &seconds))
		return int(time.Until(time.Unix(seconds, 0)).Round(24*time.Hour).Hours() / 24)
	}
}

func TestOnlyCopiesOnTheClockSeeItsJumps(t *testing.T) {
	original := must.Get(os.Executable())
	copied := filepath.Join(t.TempDir(), "copy")
	Copy(t, original, copied)
	clock := New(t)
	for name, c := range map[string]struct {
		argv []string
		want int
	}{
		"on the clock":         {clock.CommandLine(copied), 4000},
		"in a container on it": {clock.CommandLine(nstest.CommandLine(nstest.PID, nstest.CommandLine(nstest.Container, copied)...)...), 4000},
		"on another clock":     {clock.CommandLine(nstest.CommandLine(nstest.PID, New(t).CommandLine(copied)...)...), 0},
		"on no clock":          {[]string{copied}, 0},
		"the original":         {clock.CommandLine(original), 0},
	} {
		daysAhead := startTeller(t, c.argv)
		before := daysAhead()
		clock.Advance(4000 * 24 * time.Hour)
		if got := daysAhead() - before; got != c.want {
			t.Errorf("%s: %d days have passed, want %d", name, got, c.want)
		}
	}
	if got := startTeller(t, clock.CommandLine(copied))(); got != 5*4000 {
		t.Errorf("a new program is %d days ahead, want all five jumps", got)
	}
}
