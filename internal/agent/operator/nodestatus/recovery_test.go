package nodestatus

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRecoveryEvidenceCountsOnlyWhatOutlivesTheNodes(t *testing.T) {
	root := t.TempDir()
	required := raftdata.Keys{Shamir: true, Digest: "digest"}
	if dates := RecoveryEvidence(root, required); dates != nil {
		t.Errorf("without the operator's API: got %v", dates)
	}
	settings := filepath.Join(root, node.OperatorDirectory, node.OperatorSettingsFile)
	result := filepath.Join(root, snapshot.ResultPath)
	must.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(settings), 0o700), os.MkdirAll(filepath.Dir(result), 0o700)))
	must.NoError(t, os.WriteFile(settings, nil, 0o600))

	day := func(n int) time.Time { return time.Date(2026, 1, n+1, 0, 0, 0, 0, time.UTC) }
	sinks := []snapshot.SinkResult{{Sink: "s3:backups", Taken: day(5)}, {Sink: "file:/backups", Taken: day(9)}}
	must.NoError(t, snapshot.WriteResult(result, snapshot.Result{Sinks: sinks}))
	for i, owner := range []string{"carol", "bob", "alice", "alice"} {
		e := keyshares.Envelope{Cluster: "prod", Node: "a", Kind: keyshares.UnsealKey, What: "share " + owner, Threshold: 2,
			Recipient: must.Get(agekey.Generate()).Recipient().String()}
		c := keyshares.CopyOf(must.Get(e.Encrypt([]byte(owner))), keyshares.Proof{})
		c.Proven = day(i)
		must.NoError(t, keyshares.Deposits(root).Put(c))
	}

	want := map[string]time.Time{"backup": day(5), "rehearsal": {}, "shares": day(1)}
	if got := RecoveryEvidence(root, required); !maps.EqualFunc(got, want, time.Time.Equal) {
		t.Errorf("got %v, want %v", got, want)
	}
}
