package cluster

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// healthOf is the health of an unsealed server of a cluster.
func healthOf(clusterID string) object {
	health := fakeHealth(true, false)
	health["cluster_id"] = clusterID
	return health
}

// activeIn returns the joiner of the active node of a cluster, and its server.
func activeIn(t *testing.T, clusterID string) (*Joiner, *fake) {
	own, _, id := pair(t)
	own.answers["sys/health"] = healthOf(clusterID)
	own.answers["sys/leader"] = object{"is_self": true, "leader_address": own.url}
	return joinerOf(t, own, id), own
}

func (j *Joiner) markedCluster() string {
	return must.Get(j.marks.read(memberMark)).Cluster
}

// A restore gives the cluster the id of its backup. A node recognizes its cluster by the mark while its server is down.
func TestMemberMarkTakesTheIDOfARestoredCluster(t *testing.T) {
	t.Parallel()
	j, own := activeIn(t, "empty")
	since := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	must.Do(j.marks.write(memberMark, mark{NodeID: "node-1", Cluster: "empty", At: since}))

	for _, reported := range []string{"restored", ""} { // A listener may redact it.
		own.answer("sys/health", healthOf(reported))
		must.Do(j.Once(t.Context()))

		if m := must.Get(j.marks.read(memberMark)); m.Cluster != "restored" || !m.At.Equal(since) {
			t.Errorf("the server reports the id %q, and the mark is %+v", reported, m)
		}
	}
}

// With auto-unseal, a restore need not interrupt the server.
func TestMemberMarkFollowsARestoreOfARunningServer(t *testing.T) {
	t.Parallel()
	j, own := activeIn(t, "empty")
	must.Do(j.Once(t.Context()))
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() { j.watch(ctx) })

	own.answer("sys/health", healthOf("restored"))

	eventually.True(t, "the mark has the new id", 10*time.Second, func() bool {
		j.Retry()
		return j.markedCluster() == "restored"
	})
}

// With the seal shamir, a node that was reset is a peer of its next cluster long before it is ready.
func TestNodeThatWasResetKnowsTheClusterThatItHasJoined(t *testing.T) {
	t.Parallel()
	own, leader, id := pair(t)
	leader.answers["sys/health"] = healthOf("next")
	own.answers["sys/storage/raft/join"] = object{}
	own.after["sys/storage/raft/join"] = func() { own.answers["sys/health"] = fakeHealth(true, true) }
	j := joinerOf(t, own, id)
	must.Do(Forget(j.StateDir, "earlier"))

	expectRefusal(t, j.Once(t.Context()), ByJoin, false, "the server is sealed")

	if clusterID, _, err := FormerMember(j.StateDir, id.NodeID); clusterID != "next" {
		t.Errorf("the marks name the cluster %q: %v", clusterID, err)
	}
}

func TestUnwritableMemberMarkIsReportedOnceAndWrittenLater(t *testing.T) {
	t.Parallel()
	j, _ := activeIn(t, "ours")
	var log strings.Builder
	j.Log = slog.New(hints.NewTextHandler(&log, nil))
	obstacle := filepath.Join(j.marks.dir, memberMark, "file")
	must.Do(os.MkdirAll(obstacle, 0o700))

	for range 3 {
		j.markMember(serverState{clusterID: "ours"})
	}
	must.Do(os.RemoveAll(filepath.Dir(obstacle)))
	j.markMember(serverState{clusterID: "ours"})

	if warnings := strings.Count(log.String(), "cannot write the member mark"); warnings != 1 {
		t.Errorf("%d warnings, want 1", warnings)
	}
	if marked := j.markedCluster(); marked != "ours" {
		t.Errorf("the mark names the cluster %q", marked)
	}
}
