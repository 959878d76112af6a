package clusterdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// mountPoint is a directory whose backups are a link to a folder that can be exchanged.
type mountPoint struct {
	*testing.T
	dir          Directory
	path, server string
}

const (
	anyBackup = "prod.20270101T000000Z.00000000.snap.age"
	anyImage  = "prod.1.image.tar.zst"
)

func (m mountPoint) start() {
	must.NoError(m, m.dir.UpdateRecord(func(r *Record) { r.ClusterID = "id" }))
}

func (m mountPoint) mark() { must.NoError(m, m.dir.MarkBackups(m.Context())) }
func (m mountPoint) add(name string) {
	must.NoError(m, os.WriteFile(filepath.Join(m.path, name), nil, 0o600))
}

func (m mountPoint) unmount() {
	must.NoError(m, os.Rename(m.path, m.server))
	must.NoError(m, os.Mkdir(m.path, 0o755))
}

func (m mountPoint) link(target string) {
	must.NoError(m, os.RemoveAll(m.dir.Path(BackupsDir)))
	must.NoError(m, os.Symlink(target, m.dir.Path(BackupsDir)))
}

func TestSharedFolderCountsOnlyWhileItIsMounted(t *testing.T) {
	const unmounted = "is not mounted"
	for name, c := range map[string]struct {
		happen func(mountPoint)
		want   string
	}{
		"before the first start":           {func(mountPoint) {}, ""},
		"marked":                           {func(m mountPoint) { m.mark(); m.start() }, ""},
		"unmounted":                        {func(m mountPoint) { m.mark(); m.start(); m.unmount() }, unmounted},
		"unmounted during the first start": {func(m mountPoint) { m.mark(); m.unmount() }, unmounted},
		"a mount point that an old job has filled": {func(m mountPoint) { m.mark(); m.start(); m.unmount(); m.add(anyBackup) }, unmounted},
		"another team's share":                     {func(m mountPoint) { m.mark(); m.unmount(); m.add("shared-folder.00000000") }, unmounted},
		"a dangling link":                          {func(m mountPoint) { m.link(m.server) }, "mount it"},
		"not marked yet":                           {func(m mountPoint) { m.start(); m.add(anyImage) }, ""},
		"not marked yet, and filled by an old job": {func(m mountPoint) { m.start(); m.add(anyBackup) }, unmounted},
		"not marked yet, beside a bucket": {func(m mountPoint) {
			must.NoError(m, m.dir.UpdateRecord(func(r *Record) { r.StoredImage.Version = "1" }))
			m.start()
			m.add(anyBackup)
		}, ""},
		"not marked yet, and unmounted": {func(m mountPoint) {
			m.start()
			m.add(anyImage)
			m.unmount()
			if err := m.dir.MarkBackups(m.Context()); err == nil {
				m.Error("the mount point is marked")
			}
		}, unmounted},
		"a clone that has not pulled the marker's name": {func(m mountPoint) {
			m.mark()
			must.NoError(m, os.Remove(m.dir.Path(RecordFile)))
			m.start()
		}, ""},
		"moved with its files": {func(m mountPoint) { m.mark(); m.start(); m.unmount(); m.link(m.server) }, ""},
		"replaced on purpose": {func(m mountPoint) {
			m.mark()
			m.unmount()
			words := strings.Fields(m.dir.CheckBackups().Error())
			m.add(words[len(words)-1])
		}, ""},
		"no longer shared": {func(m mountPoint) { m.mark(); must.NoError(m, os.Remove(m.dir.Path(BackupsDir))) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := mountPoint{t, Directory(t.TempDir()), t.TempDir(), filepath.Join(t.TempDir(), "server")}
			m.link(m.path)
			c.happen(m)
			err := m.dir.CheckBackups()
			if (err == nil) != (c.want == "") || !strings.Contains(hints.Render(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if target := m.dir.SharedBackups(); target != "" && (m.dir.CheckBackupsAt(target) == nil) != (err == nil) {
				t.Error("the link's target gets another answer than the link")
			}
			must.NoError(t, m.dir.CheckBackupsAt(t.TempDir()))
		})
	}
}
