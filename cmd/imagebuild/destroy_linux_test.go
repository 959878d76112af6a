package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestDestroyRequiresTheClustersName(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	key := must.Get(agekey.Generate())
	identity := " --identity " + writeTemporary(t, "key.txt", key.String())
	dir := clusterdir.Directory(filepath.Join(t.TempDir(), "try"))
	expect := func(verb, flags, input string, wantCode int, want string) {
		t.Helper()
		command := process(verb + " " + string(dir) + identity + flags)
		command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // No question goes to the terminal of the test.
		if input != "" {
			command.Stdin = commandtest.Keyboard(t, input)
		}
		out, _ := command.CombinedOutput()
		if code := command.ProcessState.ExitCode(); code != wantCode || !strings.Contains(string(out), want) {
			t.Fatalf("%s%s: exit status %d, want %d and %q:\n%s", verb, flags, code, wantCode, want, out)
		}
	}
	server := servertest.Binary(t, servertest.Vault)
	expect("init", " --platform container --server-binary "+server+" --holder alice="+key.Recipient().String(), "", exitOK, "")
	expect("destroy", "", "", exitOK, "There is nothing to destroy.")

	must.NoError(t, os.Mkdir(dir.Path("lab.state"), 0o700))
	must.NoError(t, dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	expect("destroy", " --yes", "", exitUsage, "--yes requires --cluster")
	expect("destroy", " --yes --cluster prod", "", exitFailure, `describes the cluster "try"`)
	expect("destroy", "", "", exitFailure, "pass --yes")
	expect("destroy", "", "yes\n", exitFailure, "not confirmed")
	expect("destroy", " --dry-run --yes", "", exitHasSteps, "Stop the lab")
	must.Get(os.Stat(dir.Path("lab.state")))

	expect("destroy", "", "try\n", exitOK, "NO BACKUP")
	if _, err := os.Stat(dir.Path("lab.state")); err == nil {
		t.Error("the lab's state is left")
	}
	expect("status", "", "", exitNotServing, "The cluster try was destroyed by alice")
	expect("up", " --yes", "", exitFailure, "was destroyed, and its backups were kept")
	expect("destroy", " --delete-backups --yes --cluster try", "", exitOK, "start an empty cluster")
	expect("status", "", "", exitNotServing, "has not been started")
}
