package syslogdevice

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func newKeeper(t *testing.T, config node.Config) *Keeper {
	config.ClusterName = "prod"
	k := &Keeper{Settings: t.TempDir() + "/settings.json", Directory: t.TempDir()}
	must.NoError(t, os.WriteFile(k.Settings, must.Get(json.Marshal(config.MissedAudit())), 0o600))
	return k
}

func TestKeeperSealsToTheBackupsOrElseToTheRecoveryKey(t *testing.T) {
	identity := must.Get(agekey.Generate())
	ours := []string{identity.Recipient().String()}
	other := []string{must.Get(agekey.Generate()).Recipient().String()}
	for _, config := range []node.Config{
		{Identity: node.Identity{Snapshot: &node.Snapshot{Recipients: ours}}, Recovery: &node.Recovery{Recipients: other}},
		{Recovery: &node.Recovery{Recipients: ours}},
	} {
		k := newKeeper(t, config)
		const lines = `{"time":"2027-01-04T23:59:59Z"}` + "\n" + `{"time":"2027-01-05T00:00:00Z"}` + "\n"
		if kept := must.Get(k.Keep([]byte(lines))); kept != len(lines) {
			t.Errorf("%d bytes are kept", kept)
		}
		store := audittrail.In(snapshot.File{Directory: k.Directory}, "prod")
		var got strings.Builder
		var decompressor audittrail.Decompressor
		for i, listed := range must.Get(store.ListSince(t.Context(), time.Time{})) {
			if listed.Piece.Number != uint64(i+1) {
				t.Errorf("piece %d is %s", i+1, listed.Piece.Name())
			}
			opened := must.Get(audittrail.Open(listed.Piece, must.Get(store.Get(t.Context(), listed.Piece)), identity))
			must.Get(io.Copy(&got, must.Get(decompressor.Lines(opened))))
		}
		if got.String() != lines {
			t.Errorf("the pieces contain %q", got.String())
		}
	}
}

func TestKeeperWithoutRecipientsWritesNothingInClear(t *testing.T) {
	k := newKeeper(t, node.Config{})
	if kept, err := k.Keep([]byte("{}\n")); kept != 0 || err == nil {
		t.Errorf("%d bytes are kept, %v", kept, err)
	}
	var passed []string
	k.Otherwise = func(line []byte) { passed = append(passed, string(line)) }
	if kept := must.Get(k.Keep([]byte("{}\n[]\n"))); kept != 6 || len(passed) != 2 {
		t.Errorf("%d bytes are kept as %q", kept, passed)
	}
	if files := must.Get(os.ReadDir(k.Directory)); len(files) > 0 {
		t.Errorf("it has written %v", files)
	}
}
