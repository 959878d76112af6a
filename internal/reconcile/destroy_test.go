package reconcile

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestBackupsThatAreNewerThanTheTeardownAreNotDeleted(t *testing.T) {
	destroyed := time.Now()
	for name, c := range map[string]struct {
		options   clusterdir.Options
		taken     time.Time
		isRefused bool
	}{
		"the last backup":    {clusterdir.Options{DeleteBackups: true}, destroyed.Add(-time.Minute), false},
		"a later backup":     {clusterdir.Options{DeleteBackups: true}, destroyed.Add(time.Hour), true},
		"the admin is sure":  {clusterdir.Options{DeleteBackups: true, AllowOutdated: true}, destroyed.Add(time.Hour), false},
		"nothing is deleted": {clusterdir.Options{}, destroyed.Add(time.Hour), false},
	} {
		d := destroyer{
			up:      &up{observer: newObserver(&clusterdir.Run{Dir: "prod", Options: c.options})},
			record:  clusterdir.Record{Teardown: clusterdir.Teardown{Time: destroyed, Finished: true}},
			backups: backups.Assessment{Latest: &backups.Copy{Taken: c.taken}},
		}
		if err := d.checkNotRestored(); (err != nil) != c.isRefused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCopyWithoutMachinesDoesNotCallTheClusterDestroyed(t *testing.T) {
	d := destroyer{up: &up{observer: newObserver(&clusterdir.Run{Dir: "try"})}, record: clusterdir.Record{ClusterID: "id"}}
	if _, err := d.plan(t.Context()); err == nil || !strings.Contains(err.Error(), "knows none of its machines") {
		t.Errorf("got %v", err)
	}
	d.record.Teardown.Time = time.Now()
	must.NoError(t, d.checkMachinesAreKnown())
}

func TestSharedBackupsAreDeletedOnlyIfAMachineHasConfirmedItsLineage(t *testing.T) {
	begun := time.Now()
	deleting := clusterdir.Options{DeleteBackups: true}
	for name, c := range map[string]struct {
		options   clusterdir.Options
		teardown  clusterdir.Teardown
		machines  int
		isRefused bool
	}{
		"the machines are off":       {deleting, clusterdir.Teardown{}, 1, true},
		"the machines are gone":      {deleting, clusterdir.Teardown{}, 0, true},
		"they were off at the start": {deleting, clusterdir.Teardown{Time: begun, Unconfirmed: true}, 1, true},
		"they answered at the start": {deleting, clusterdir.Teardown{Time: begun}, 1, false},
		"the admin is sure":          {clusterdir.Options{DeleteBackups: true, AllowOutdated: true}, clusterdir.Teardown{}, 1, false},
		"nothing is deleted":         {clusterdir.Options{}, clusterdir.Teardown{}, 1, false},
	} {
		dir := clusterdir.Directory(t.TempDir())
		must.NoError(t, os.Symlink(t.TempDir(), dir.Path(backups.CopiesDir)))
		d := destroyer{
			up:       &up{observer: newObserver(&clusterdir.Run{Dir: dir, Options: c.options})},
			record:   clusterdir.Record{ClusterID: "id", Teardown: c.teardown},
			teardown: platform.Teardown{Machines: make([]platform.Machine, c.machines)},
		}
		if err := d.checkLineage(t.Context()); (err != nil) != c.isRefused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
