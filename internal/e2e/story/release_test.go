//go:build bake

package story

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// startWithLastRelease tests both promises: a cluster of that release upgrades in place by the changelog's steps, and its
// backup can be restored.
func (p *team) startWithLastRelease() {
	commit := surface.Releases(p.t)[0].Commit // Only the releases that we manage are recorded.
	p.usePrograms(tooltest.ProgramsOfCommit(p.t, commit))
	p.types("imagebuild version", commit)
	p.start()
	logged := p.writer.mark()
	p.writer.RequireAllKept(p.t)
	p.types("imagebuild snapshot take prod --yes; imagebuild snapshot fetch prod")
	backup := slices.Max(must.Get(filepath.Glob(filepath.Join(p.sharedFolder(), "*.snap.age"))))

	p.usePrograms(filepath.Dir(tooltest.Program(p.t, "imagebuild")))
	const disks = "ls -d prod/lab.state/prod-*"
	before := p.types(disks)
	(&task{team: p}).whileBobUnseals(func() { p.types(upProd+" --update", "in place, and reboot", "serves with 3 of 3 nodes") })
	p.types(disks, before)
	p.types("imagebuild snapshot fetch prod")
	p.requireHealth()
	if lost := p.writer.Absent(p.t, p.writer.Written()); len(lost) > 0 {
		p.t.Fatalf("the upgrade has lost these acknowledged writes: %v", lost)
	}
	p.writer.requireInLog(p.user, logged)

	p.types("imagebuild lab remove prod --yes")
	p.useOwnDisks()
	p.restore("prod/backups/" + filepath.Base(backup))
	(&task{team: p}).whileBobUnseals(func() { p.types(upProd) })
	p.writer.ForgetUnsaved(p.t)
	p.requireHealth()
	p.requireKeptData()
}

// usePrograms installs both programs from a folder. The lab's background process keeps the file that it runs.
func (p *team) usePrograms(folder string) {
	for _, name := range []string{"program/imagebuild", "hostcheck"} {
		installed := filepath.Join(p.home, "bin", name)
		must.NoError(p.t, os.Remove(installed))
		must.NoError(p.t, os.WriteFile(installed, must.Get(os.ReadFile(filepath.Join(folder, filepath.Base(name)))), 0o755))
	}
}
