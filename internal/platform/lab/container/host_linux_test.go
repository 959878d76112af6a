package container

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/base/userns/usernstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// scopeStandIn notes its user, and executes the command as systemd-run does for a scope.
const scopeStandIn = `#!/bin/sh
id -u >launcher
while [ "${1#--}" != "$1" ]; do shift; done
exec "$@"
`

func TestOrdinaryUserOwnsTheFilesOfContainersWithAnOldUnshare(t *testing.T) {
	nstest.NeedRoot(t)
	if !nstest.Inside(t) {
		return
	}
	t.Setenv("XDG_RUNTIME_DIR", usernstest.BecomeUser(t))
	must.NoError(t, os.MkdirAll("systemd/private", 0o755))
	must.NoError(t, os.WriteFile("systemd-run", []byte(scopeStandIn), 0o755))

	must.NoError(t, runWith(t.Context(), Start, "sh", "-ec", "mkdir root; touch root/file; chown -R 1:1 root"))
	if user := strings.TrimSpace(string(must.Get(os.ReadFile("launcher")))); user == "0" {
		t.Error("systemd-run ran in the namespace, where the user's service manager would not accept it")
	}
	if owner := must.Get(os.Stat("root")).Sys().(*syscall.Stat_t).Uid; owner != usernstest.FirstUID {
		t.Errorf("outside, the directory belongs to %d", owner)
	}
	must.NoError(t, RemoveAll(t.Context(), "root"))
	if _, err := os.Stat("root"); err == nil {
		t.Error("the directory is still there")
	}
}
