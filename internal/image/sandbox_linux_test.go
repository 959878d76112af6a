package image

import (
	"log/slog"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/base/userns/usernstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestOrdinaryUserGetsASandboxFromAnOldUnshare(t *testing.T) {
	nstest.NeedRoot(t)
	if !nstest.Inside(t) {
		return
	}
	box, err := openSandbox(usernstest.BecomeUser(t), 16<<20, slog.New(slog.DiscardHandler))
	must.NoError(t, err)
	defer box.close()
	must.NoError(t, box.files.WriteFile("file", nil, 0o644))
	must.NoError(t, box.run(box.command(t.Context(), "chown", "1:65534", box.path("file"))))
	owner := must.Get(box.files.Stat("file")).Sys().(*syscall.Stat_t)
	if owner.Uid != usernstest.FirstUID || owner.Gid != usernstest.FirstGID+65533 {
		t.Errorf("outside, the file belongs to %d:%d", owner.Uid, owner.Gid)
	}
	if name := must.Get(box.output(box.command(t.Context(), "uname", "-n"))); string(name) != "localhost\n" {
		t.Errorf("the sandbox has the build machine's name %q", name)
	}
}
