package bootstrap

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestKeepOnNodeKeepsAShareBesideItsSink(t *testing.T) {
	for keep, want := range map[bool]int{false: 0, true: 1} {
		sink := node.BootstrapSink{Type: "file", Options: map[string]string{"path": filepath.Join(t.TempDir(), "share")}}
		share := node.BootstrapShare{Name: "alice", Age: must.Get(agekey.Generate()).Recipient().String(), Sink: sink}
		r := &run{state: &progress{}, config: &node.Bootstrap{Threshold: 1, Shares: []node.BootstrapShare{share}, KeepOnNode: keep}}
		r.Options = Options{Directory: t.TempDir(), Kept: keyshares.Kept(t.TempDir()), Print: func(string) {}, Now: time.Now}
		r.Identity.ClusterName = "prod"
		envelope := must.Get(r.envelope(keyshares.RecoveryKey, share, []byte("c2hhcmU=")))
		must.NoError(t, r.send(t.Context(), r.config.Secrets()[0], envelope, false))
		if _, err := os.Stat(sink.File()); err != nil {
			t.Error(err)
		}
		if kept := must.Get(r.Kept.List()); len(kept) != want {
			t.Errorf("with keep_on_node = %t, the node keeps %v", keep, kept)
		}
	}
}
