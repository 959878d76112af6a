package image

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// oldUnshare refuses the options that util-linux has gained after 2.37, the version of Ubuntu 22.04.
const oldUnshare = `#!/bin/sh
case "$*" in *--map-auto* | *--map-users* | *--map-groups*) echo "unshare: unrecognized option" >&2; exit 1 ;; esac
exec UNSHARE "$@"
`

func TestOrdinaryUserGetsASandboxFromAnOldUnshare(t *testing.T) {
	nstest.NeedRoot(t)
	if !nstest.Inside(t) {
		return
	}
	const nobody = 65534
	nstest.ReplaceFile(t, "/etc/subuid", "nobody:1000000:65536\n")
	nstest.ReplaceFile(t, "/etc/subgid", "nobody:2000000:65536\n")
	must.NoError(t, syscall.Mount("tmpfs", "/mnt", "tmpfs", 0, "mode=1777"))
	script := strings.Replace(oldUnshare, "UNSHARE", must.Get(exec.LookPath("unshare")), 1)
	must.NoError(t, os.WriteFile("/mnt/unshare", []byte(script), 0o755))
	t.Setenv("PATH", "/mnt"+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Chdir("/mnt")
	must.NoError(t, syscall.Setresgid(nobody, nobody, 0))
	must.NoError(t, syscall.Setresuid(nobody, nobody, 0))
	defer func() { must.NoError(t, syscall.Setresuid(0, 0, 0)) }()

	box, err := openSandbox("/mnt", 16<<20, slog.New(slog.DiscardHandler))
	must.NoError(t, err)
	defer box.close()
	must.NoError(t, box.files.WriteFile("file", nil, 0o644))
	must.NoError(t, box.run(box.command(t.Context(), "chown", "1:65534", box.path("file"))))
	owner := must.Get(box.files.Stat("file")).Sys().(*syscall.Stat_t)
	if owner.Uid != 1000000 || owner.Gid != 2065533 {
		t.Errorf("outside, the file belongs to %d:%d", owner.Uid, owner.Gid)
	}
}
