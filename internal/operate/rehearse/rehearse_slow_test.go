//go:build slow

package rehearse

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// TestRealVaultRestored: a snapshot of a real server is restored in a real one, which then serves what was in it.
func TestRealVaultRestored(t *testing.T) { restored(t, "vault") }

func TestRealOpenBaoRestored(t *testing.T) { restored(t, "openbao") }

func restored(t *testing.T, product string) {
	program(t, product)
	block := transit(t)
	seal := block("unseal")
	b := backedUp(t, product, seal)

	t.Run("restored", func(t *testing.T) {
		o := b.options(t, seal)
		r, err := Run(t.Context(), o)
		if err != nil || r.Error != "" || r.ClusterID != b.cluster || r.Canary != "kv/canary" || r.Version == "" || r.KeyID == "" || len(r.SHA256) != 64 {
			t.Fatalf("%+v, %v", r, err)
		}
		leftNothing(t, o)
		sink := snapshot.File{Directory: filepath.Dir(b.path)}
		if err := snapshot.WriteRehearsal(t.Context(), sink, r); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(b.path + ".restored.json")
		if err != nil {
			t.Fatal(err)
		}
		if read, err := snapshot.ParseRehearsal(text, r.Archive); err != nil || read != r {
			t.Errorf("%+v, %v", read, err)
		}
		if newest, err := snapshot.Newest(sink.Directory); err != nil || newest != b.path {
			t.Errorf("the newest is %s, %v", newest, err)
		}
	})
	t.Run("another product", func(t *testing.T) {
		o := b.options(t, seal)
		o.Program = program(t, map[string]string{"vault": "openbao", "openbao": "vault"}[product])
		if r, err := Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), "the snapshot is from "+product) || !r.At.IsZero() {
			t.Errorf("%+v, %v", r, err)
		}
	})
	t.Run("the token may not read the canary", func(t *testing.T) {
		o := b.options(t, seal)
		o.Canary = "other/canary"
		if r, err := Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), "MOUNT/data/PATH") || !r.At.IsZero() {
			t.Errorf("%+v, %v", r, err)
		}
	})
	t.Run("the canary is gone", func(t *testing.T) {
		o := b.options(t, seal)
		o.Canary = "kv/none"
		if r, err := Run(t.Context(), o); err == nil || !strings.Contains(r.Error, "the canary kv/none") {
			t.Errorf("%+v, %v", r, err)
		}
		leftNothing(t, o)
	})
}

func TestRealOpenBaoRehearsalComparesTheNodesAuditDevices(t *testing.T) {
	seal := transit(t)("unseal")
	b := backedUp(t, "openbao", seal+`audit "file" "file" { options { file_path = "discard" } }`)
	manifest := must.Get(snapshot.ParseManifest(must.Get(os.ReadFile(b.path+".json")), filepath.Base(b.path)))
	manifest.Audit = auditdevice.Table{"file/": {Type: "file", Options: map[string]string{"file_path": "discard"}}}
	b.write(t, must.Get(os.ReadFile(b.path)), manifest)

	o := b.options(t, seal)
	other := auditdevice.Device{Type: "file", Options: map[string]string{"file_path": "stdout"}}
	o.Node.Audit = auditdevice.Table{"file/": other}
	if r, err := Run(t.Context(), o); err == nil || !strings.Contains(r.Error, "differs from the stored one in file_path") {
		t.Errorf("%+v, %v", r, err)
	}
	o.Node.Audit = auditdevice.Table{"file-2/": other}
	if r, err := Run(t.Context(), o); err != nil || r.Canary == "" {
		t.Errorf("with a new name: %+v, %v", r, err)
	}
}

// TestRealVaultShamir: people unseal what was restored, with their keys and no others.
func TestRealVaultShamir(t *testing.T) { shamir(t, "vault") }

func TestRealOpenBaoShamir(t *testing.T) { shamir(t, "openbao") }

func shamir(t *testing.T, product string) {
	b := backedUp(t, product, "")
	other := backedUp(t, product, "")
	for name, c := range map[string]struct {
		keys []reference.Secret
		want string // empty: it is restored
		left bool   // a word about the archive
	}{
		"the keys":        {b.keys[1:], "", true},
		"no keys":         {nil, "--unseal-keys", false},
		"too few":         {b.keys[:1], "it got 1 of the 2 shares that it requires", false},
		"those of others": {other.keys[:2], "wrong unseal keys for this snapshot", true},
	} {
		t.Run(name, func(t *testing.T) {
			o := b.options(t, "")
			o.UnsealKeys = c.keys
			r, err := Run(t.Context(), o)
			if c.want == "" && (err != nil || r.ClusterID != b.cluster || r.Canary == "") || c.want != "" && (err == nil || !strings.Contains(hints.Render(err), c.want)) || r.At.IsZero() == c.left {
				t.Errorf("%+v, %v", r, err)
			}
			leftNothing(t, o)
		})
	}
}
