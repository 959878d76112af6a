package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var shells = []string{"dash -eu", "bash -eu", "zsh -eu", "fish"}

// environmentAfter evaluates the output of a login in a shell, as the manual does, and returns what a client then gets.
func environmentAfter(t *testing.T, shell, before, output string) string {
	t.Helper()
	words := strings.Fields(shell)
	cmd := exec.Command(words[0], append(words[1:], "-c", before+`eval "$(cat login.txt)" && env`)...)
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+t.TempDir(), "XDG_DATA_HOME="+t.TempDir())
	cmd.Dir = t.TempDir()
	must.NoError(t, os.WriteFile(cmd.Dir+"/login.txt", []byte(output), 0o600))
	var complaints strings.Builder
	cmd.Stderr = &complaints
	environment, err := cmd.Output()
	if err != nil || complaints.Len() > 0 {
		t.Fatalf("%s: %v: %s", shell, err, &complaints)
	}
	return string(environment)
}

func TestFailedLoginEndsTheEarlierOne(t *testing.T) {
	t.Setenv("BAO_TOKEN", "of another cluster")
	code, stdout, stderr := cli("login", t.TempDir())
	if code != exitFailure || !strings.Contains(stderr, "not the directory of a cluster") {
		t.Errorf("got %d, %q", code, stderr)
	}
	for _, shell := range shells {
		if strings.Contains(environmentAfter(t, shell, "", stdout), "BAO_TOKEN=") {
			t.Errorf("%s keeps the token", shell)
		}
	}
	if strings.Contains(environmentAfter(t, "fish", "set -Ux BAO_TOKEN universal 2>/dev/null; ", stdout), "BAO_TOKEN=universal") {
		t.Error("fish falls back to a universal variable")
	}
}

func TestMistypedLoginEndsTheEarlierOne(t *testing.T) {
	t.Setenv("BAO_TOKEN", "of another cluster")
	for _, line := range []string{"login prod --identiy key", "login", "login prod --format jsno"} {
		code, stdout, stderr := cli(strings.Fields(line)...)
		keepsToken := strings.Contains(environmentAfter(t, shells[0], "", stdout), "BAO_TOKEN=")
		if code != exitUsage || keepsToken || !strings.Contains(stderr, "login --help") {
			t.Errorf("%s: got %d, %q, %q", line, code, stdout, stderr)
		}
	}
}

func TestLoginReplacesTheEarlierOneInEachShell(t *testing.T) {
	t.Setenv("VAULT_CACERT", "of another cluster")
	const variable = "VAULT_CACERT=/home/o'neil/my $cluster/ca.pem"
	var output strings.Builder
	must.NoError(t, printEnvironment(&output, commandline.Text, []string{variable}))
	for _, shell := range shells {
		if !strings.Contains(environmentAfter(t, shell, "", output.String()), variable+"\n") {
			t.Errorf("%s lacks %s", shell, variable)
		}
	}
}
