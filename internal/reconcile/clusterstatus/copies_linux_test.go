package clusterstatus

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func ofCopy() snapshottest.Backup {
	return snapshottest.Backup{Recipient: usualBackup().Recipient, Lineage: "20270101T000000Z-0000000c"}
}

func (s *served) recordCopy() {
	must.Do(s.dir.UpdateRecord(func(r *clusterdir.Record) { r.SetFamily(r.Family().Serving(ofCopy().Lineage)) }))
}

// storeBackup returns the path of a backup in a new bucket.
func (s *served) storeBackup() string {
	folder := s.useBucket()
	return filepath.Join(folder, usualBackup().Write(s.t, folder).Archive)
}

func (s *served) damageManifest(age time.Duration) {
	b := usualBackup()
	b.Age = age
	must.Do(os.WriteFile(s.dir.Path("backups/"+s.addBackup(b).Archive+".json"), []byte("{"), 0o600))
}

// damage flips the last bit of a file, and moves its time of modification.
func damage(path string, later time.Duration) {
	modified := must.Get(os.Stat(path)).ModTime().Add(later)
	content := must.Get(os.ReadFile(path))
	content[len(content)-1] ^= 1
	must.Do(os.WriteFile(path, content, 0o600))
	must.Do(os.Chtimes(path, modified, modified))
}

// requireAssessed compares a part of the only gap. Without one, the backup of three hours ago must count.
func (s *served) requireAssessed(r *clusterdir.Run, want string) {
	s.t.Helper()
	found := must.Get(backups.Assess(s.t.Context(), r, s.View, shares.Read(r, s.View)))
	name, _ := r.Access.Person()
	if want == "" && (len(found.Gaps) > 0 || time.Since(found.Copy.Taken) < 2*time.Hour) {
		s.t.Errorf("%s finds %+v, with the gaps %v", name, found.Copy, found.Gaps)
	}
	if want != "" && (len(found.Gaps) != 1 || !strings.Contains(fmt.Sprint(found.Gaps), want) || len(found.Tasks) == 0) {
		s.t.Errorf("%s finds the gaps %v, want %q, and the tasks %v", name, found.Gaps, want, found.Tasks)
	}
}

func TestOnlyAnIntactBackupOfTheClusterItselfCounts(t *testing.T) {
	for name, test := range map[string]struct {
		change        func(*served)
		reader, admin string
		plan          string
	}{
		"busy copy": {func(s *served) {
			for range 10 {
				s.addBackup(ofCopy())
			}
		}, "", "", ""},
		"bucket with only the backups of a copy": {func(s *served) {
			s.remove("backups/*.age")
			ofCopy().Write(s.t, s.useBucket())
		}, "no backup was found", "no backup was found", "Take Copy"},
		"record of a copy": {(*served).recordCopy, "another lineage", "another lineage", ""},
		"lost again before the first backup": {func(s *served) {
			s.recordCopy()
			s.Nodes = nil
		}, "", "", ""},
		"vanished from the folder": {func(s *served) { s.remove("backups/" + s.addBackup(usualBackup()).Archive) }, "vanished", "vanished", "Take Copy"},
		"vanished from the bucket": {func(s *served) { must.Do(os.Remove(s.storeBackup())) }, "vanished", "vanished", "Take Copy"},
		"vanished with its manifest": {func(s *served) {
			s.storeBackup()
			s.Nodes[1].Status.Backups.Stored = operator.BackupEvent{At: time.Now().Add(-time.Minute), ClusterID: "id"}
		}, "vanished", "vanished", "Take Copy"},
		"damaged manifest":       {func(s *served) { s.damageManifest(0) }, "damaged", "damaged", "Take Copy"},
		"older damaged manifest": {func(s *served) { s.damageManifest(24 * time.Hour) }, "", "", ""},
		"changed in the bucket":  {func(s *served) { damage(s.storeBackup(), time.Minute) }, "nobody has recently read", "damaged", "Take Copy"},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes := snapshot.File{Directory: t.TempDir()}
			usualBackup().Write(t, onNodes.Directory)
			s := &served{cluster: healthyCluster(t), sink: onNodes}
			test.change(s)
			connect := s.start()
			s.requireAssessed(connect(operator.Reader), test.reader)
			admin := connect(operator.Admin)
			s.requireAssessed(admin, test.admin)
			if s.Serves() {
				s.requirePlan(admin, test.plan)
			}
		})
	}
}

func TestFailedReadIsRememberedForEverybody(t *testing.T) {
	s := &served{cluster: healthyCluster(t)}
	stored := s.storeBackup()
	must.NoError(t, os.CopyFS(s.dir.Path("backups"), os.DirFS(filepath.Dir(stored)))) // An intact copy must not hide it.
	damage(stored, 0)
	connect := s.start()
	s.requireAssessed(connect(operator.Admin), "damaged")
	s.requireAssessed(connect(operator.Reader), "damaged")
}
