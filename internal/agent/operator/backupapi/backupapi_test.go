package backupapi

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestFetcherNotesACopyButNoRestoreTest(t *testing.T) {
	a := Archivist{Memory: Memory{Root: t.TempDir()}, Open: func() (string, []snapshot.Sink, error) { return "prod", nil, nil }}
	call := &worker.Call{}
	call.Client.Role = operator.Fetcher
	taken := time.Now().Add(-time.Hour).Truncate(time.Second)
	news := messages.RecordParameters{ClusterID: "id", Fetched: taken}
	must.Get(a.record(t.Context(), call, news))

	news.Rehearsal = &snapshot.Rehearsal{At: taken, Archive: "prod.20260101T000000Z.00000000.snap.age"}
	if _, err := a.record(t.Context(), call, news); err == nil || operator.ErrorOf(err).Code != operator.Forbidden {
		t.Errorf("got %v, want a refusal", err)
	}
	if !a.Memory.LastCopy().Equal(taken) || !a.Memory.LastPass().IsZero() {
		t.Errorf("the node remembers a copy of %s and a test of %s", a.Memory.LastCopy(), a.Memory.LastPass())
	}
}
