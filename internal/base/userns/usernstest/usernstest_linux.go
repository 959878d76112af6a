// Package usernstest makes a test an ordinary user with subordinate ids.
package usernstest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// The user's first subordinate ids.
const (
	FirstUID = 1000000
	FirstGID = 2000000
)

// oldUnshare refuses the options that util-linux has gained after 2.37, the version of Ubuntu 22.04.
const oldUnshare = `#!/bin/sh
case "$*" in *--map-auto* | *--map-users* | *--map-groups*) echo "unshare: unrecognized option" >&2; exit 1 ;; esac
exec UNSHARE "$@"
`

// BecomeUser gives up root until the test ends, on a computer with an old unshare. It must run in [nstest.Inside]. The
// result is the working directory, which is the first one in PATH.
func BecomeUser(t *testing.T) (dir string) {
	const nobody = 65534
	dir = "/mnt"
	nstest.ReplaceFile(t, "/etc/subuid", fmt.Sprintf("nobody:%d:65536\n", FirstUID))
	nstest.ReplaceFile(t, "/etc/subgid", fmt.Sprintf("nobody:%d:65536\n", FirstGID))
	must.NoError(t, syscall.Mount("tmpfs", dir, "tmpfs", 0, "mode=1777"))
	script := strings.Replace(oldUnshare, "UNSHARE", must.Get(exec.LookPath("unshare")), 1)
	must.NoError(t, os.WriteFile(dir+"/unshare", []byte(script), 0o755))
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Chdir(dir)
	must.NoError(t, syscall.Setresgid(nobody, nobody, 0))
	must.NoError(t, syscall.Setresuid(nobody, nobody, 0))
	t.Cleanup(func() { must.NoError(t, syscall.Setresuid(0, 0, 0)) })
	return dir
}
