package backups

import (
	"os"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// lacking is a cluster that lacks some machines if its view is empty.
type lacking struct {
	clusterdir.Provider
	machines int
}

func (l lacking) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Size: l.machines} }

func TestRestoreOfAClusterThatServesFailsUnlessItIsUnfinished(t *testing.T) {
	for name, c := range map[string]struct {
		begun   string
		age     time.Duration
		missing int
		fails   bool
	}{
		"never restored":           {fails: true},
		"a dead machine":           {missing: 1, fails: true},
		"another backup":           {begun: "elsewhere", missing: 2, fails: true},
		"completed long ago":       {begun: "newest", age: 2 * repeatTime, fails: true},
		"just completed":           {begun: "newest"},
		"paused":                   {begun: "newest", age: 2 * repeatTime, missing: 2},
		"a later backup beside it": {begun: "earlier", missing: 2},
	} {
		dir := clusterdir.Directory(t.TempDir())
		must.NoError(t, os.WriteFile(dir.Path("earlier"), nil, 0o644))
		must.NoError(t, dir.UpdateRecord(func(r *clusterdir.Record) {
			r.Restore = clusterdir.Restore{Archive: c.begun, Time: time.Now().Add(-c.age)}
		}))
		run := &clusterdir.Run{Dir: dir, Provider: lacking{machines: c.missing}, Options: clusterdir.Options{Restore: string(dir)}}
		s := &restorer{Run: run, manifest: snapshot.Manifest{Archive: "newest"}}
		if err := s.checkUnfinished(t.Context(), clusterdir.View{}); c.fails != (err != nil) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
