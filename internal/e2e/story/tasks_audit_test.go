//go:build bake

package story

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// keepAuditLog has a job fetch the pieces. The chapter's search then requires each answer from before and after a rotation,
// and those that only the replaced machine had.
func (k *task) keepAuditLog() {
	k.rotateAuditLog(k.writer, k.activeNode())
	k.types("mkdir -p prod/keys/fetchers; ssh-keygen -q -t ed25519 -N '' -f job; cp job.pub prod/keys/fetchers; " + upProd)
	k.types(`HOME="$PWD/job-home" imagebuild snapshot fetch prod --identity job`)
	k.types(`! HOME="$PWD/job-home" imagebuild audit prod --identity job`)
	k.writer.RequireWrites(k.t)
	k.types(upProd + " --replace-machine " + k.activeNode() + " || test $? = 3")
	k.complete()
}

// rotateAuditLog has the active server write more than audit_rotate_size, and waits until it has begun a new file.
func (u *user) rotateAuditLog(w *writer, active string) {
	pattern := fmt.Sprintf("%s/%s/%s-*/var/log/*/audit.log", w.directory, stateDir, active)
	path := must.Get(filepath.Glob(pattern))[0]
	before := must.Get(os.Open(path)) // No new file can get its inode.
	defer before.Close()
	isRotated := func() bool {
		current, err := os.Stat(path)
		return err != nil || !os.SameFile(current, must.Get(before.Stat()))
	}
	client := w.connect()
	for must.Get(before.Stat()).Size() < 17<<20 && !isRotated() {
		w.sendLongRequest(u.t, client)
	}
	eventually.True(u.t, "the audit log is rotated", lookingTime, isRotated)
	w.RequireWrites(u.t)
}

// searchDamagedLog cuts a piece short in a copy of the shared folder.
func (k *task) searchDamagedLog() {
	k.types("cp -a prod/backups/ damaged")
	piece := must.Get(filepath.Glob(k.home + "/damaged/audit/prod/*/*"))[0]
	must.NoError(k.t, os.Truncate(piece, 100))
	k.types("imagebuild audit prod damaged --path "+numberedFolder+" >found || echo exit status $?; test -s found; rm -r damaged",
		filepath.Base(piece), "exit status 1")
}
