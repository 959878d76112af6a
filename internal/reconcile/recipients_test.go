package reconcile

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestPlanShowsEachKeyThatOnlyTheDirectoryVouchesFor(t *testing.T) {
	before := revision.Settings{"keys": {"admins/alice.pub = age1alice"}}
	slippedIn := revision.Settings{"keys": {"admins/alice.pub = age1alice", "admins/mallory.pub = age1mallory"}}
	for name, c := range map[string]struct {
		inCluster, onComputer, now revision.Settings
		want                       string
	}{
		"the cluster knows all":       {before, nil, before, ""},
		"the cluster lacks one":       {before, nil, slippedIn, "mallory"},
		"the cluster has dropped one": {before, slippedIn, slippedIn, "mallory"},
		"this computer knows all":     {nil, before, before, ""},
		"this computer lacks one":     {nil, before, slippedIn, "mallory"},
		"nothing vouches":             {nil, nil, slippedIn, "alice mallory"},
	} {
		u := newUp(t, "alice")
		own := t.TempDir()
		u.OwnFile = func(name string) (string, error) { return filepath.Join(own, name), nil }
		if c.onComputer != nil {
			must.NoError(t, u.saveAppliedRecipients(c.onComputer))
		}
		if c.inCluster != nil {
			history := revision.History{Current: revision.Revision{Settings: c.inCluster}, Finished: c.inCluster}
			u.lease = must.Get(newLease(t.Context(), quorumtest.New("a"), nil))
			u.lease.key.Value.History = string(must.Get(revision.Format.Encode(history, nil)))
		}
		p := u.plannerFor(clusterdir.View{})
		p.mode = changing
		p.established = true
		p.Copy = revision.Copy{Settings: c.now, Recipients: c.now}
		p.record = clusterdir.Record{ClusterID: "id", Settings: c.now} // Whoever adds a key can edit this too.
		text := p.describeChanges(true)
		for _, owner := range []string{"alice", "mallory"} {
			if got := strings.Count(text, "age1"+owner); got != strings.Count(c.want, owner) {
				t.Errorf("%s: %s is listed %d times in %q", name, owner, got, text)
			}
		}
	}
}

func TestMissingDecryptionKeyStopsOnlyAFirstStart(t *testing.T) {
	u := newUp(t, "alice")
	u.write(t, clusterdir.RecoveryKey, "key")
	requireError(t, (&planner{Run: u.Run}).checkDecryptionKeys(), clusterdir.BackupKey)

	started := u.plannerFor(clusterdir.View{})
	must.NoError(t, started.checkDecryptionKeys())
	if !strings.Contains(strings.Join(started.machines.Warnings, ""), clusterdir.BackupKey) {
		t.Errorf("the warnings are %q", started.machines.Warnings)
	}

	u.write(t, clusterdir.BackupKey, "key")
	must.NoError(t, (&planner{Run: u.Run}).checkDecryptionKeys())
}
