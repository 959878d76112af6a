package restore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// altered copies an archive with its manifest, and changes one of them. A result of nil leaves the file out.
func altered(t *testing.T, archive, suffix string, change func([]byte) []byte) string {
	path := filepath.Join(t.TempDir(), filepath.Base(archive))
	for _, s := range []string{"", ".json"} {
		content, err := os.ReadFile(archive + s)
		must.NoError(t, err)
		if s == suffix {
			content = change(content)
		}
		if content != nil {
			must.NoError(t, os.WriteFile(path+s, content, 0o600))
		}
	}
	return path
}

func TestRealVault(t *testing.T) { restoresAfterRefusals(t, servertest.Vault) }

// restoresAfterRefusals takes one target through everything that must leave it unchanged, and then restores it.
func restoresAfterRefusals(t *testing.T, variable string) {
	w := newWorld(t, variable)
	product := map[string]string{servertest.Vault: "vault", servertest.OpenBao: "openbao"}[variable]
	seal := w.seal("unseal")
	source := w.start(seal, "").initialise().fill(12, 256<<10)
	archive := source.backUp()
	source.stop()
	// A slow upload outlasts max_request_duration, and every upload exceeds max_request_size: a node leaves both as they are.
	target := w.start(seal, "max_request_duration = \"2s\"\nmax_request_size = 65536").initialise()

	flip := func(fromEnd int) func([]byte) []byte {
		return func(b []byte) []byte { b[len(b)-fromEnd] ^= 1; return b }
	}
	noManifest := altered(t, archive, ".json", func([]byte) []byte { return nil })
	interrupt, interrupted := context.WithCancel(t.Context())
	defer interrupted()
	for _, c := range []struct {
		name   string
		ctx    context.Context
		change func(*run)
		want   string
	}{
		{"a truncated backup", nil, func(r *run) { r.Archive = altered(t, archive, "", func(b []byte) []byte { return b[:len(b)-1] }) }, "download the backup again"},
		{"damage in the middle", nil, func(r *run) { r.Archive = altered(t, archive, "", flip(2<<20)) }, "invalid snapshot"},
		{"damage in the last byte", nil, func(r *run) { r.Archive = altered(t, archive, "", flip(1)) }, "invalid snapshot"},
		// The server itself would accept this archive.
		{"another backup than the manifest's", nil, func(r *run) {
			r.Archive = altered(t, archive, ".json", func(b []byte) []byte {
				copy(b[strings.LastIndex(string(b), `"sha256":"`)+10:], "00000000")
				return b
			})
		}, "according to its manifest"},
		{"another type of seal", nil, func(r *run) {
			r.Archive = altered(t, archive, ".json", func(b []byte) []byte { return []byte(strings.Replace(string(b), "transit", "awskms", 1)) })
		}, "needs the seal awskms, but the target has transit"},
		{"a plan that is declined", nil, func(r *run) {
			r.Confirm = func(p Plan) error { return errors.New(p.Manifest.ClusterID + " over " + p.ClusterID) }
		}, source.id + " over " + target.id},
		{"no identity", nil, func(r *run) { r.Identities = nil }, "--identity"},
		{"a wrong token", nil, func(r *run) { r.Token = reference.NewSecret([]byte("wrong")) }, "permission denied"},
		{"the id of another cluster", nil, func(r *run) { r.Overwrite = source.id }, "but the target is " + target.id},
		{"an interruption", interrupt, func(r *run) {
			r.over(func(sent, _ int) error {
				if sent > 1<<20 {
					interrupted()
				}
				return interrupt.Err()
			})
		}, "context canceled"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := target.restoring(t, archive)
			c.change(r)
			if c.ctx == nil {
				c.ctx = t.Context()
			}
			_, err := r.run(c.ctx)
			fails(t, err, "nothing was restored", c.want)
		})
	}
	t.Run("a cluster in use", func(t *testing.T) {
		r := target.restoring(t, archive)
		r.Confirm = func(Plan) error {
			target.write("sys/mounts/payroll", map[string]any{"type": "kv"}) // the token still works, so no run above has restored anything
			return nil
		}
		_, err := r.run(t.Context())
		fails(t, err, "is in use")
		_, err = target.restoring(t, archive).run(t.Context())
		fails(t, err, "is in use: it has the secrets engine payroll/\n", "--replace-cluster "+target.id)
	})
	t.Run("a slow link that breaks once", func(t *testing.T) {
		var broken atomic.Bool
		r := target.restoring(t, archive).over(func(sent, now int) error {
			if sent > 1<<18 && broken.CompareAndSwap(false, true) {
				return errors.New("the link is down")
			}
			return slowly(sent, now)
		})
		r.Overwrite = target.id
		result, err := r.run(t.Context())
		must.NoError(t, err)
		if value, err := target.canary(source.root); value != "archived" || result.ClusterID != source.id || result.Sealed || !result.NeedsRestart || !r.keyFits || !broken.Load() {
			t.Fatalf("the canary is %q, %v; %+v", value, err, result)
		}
	})
	t.Run("a second run", func(t *testing.T) {
		_, err := target.restoring(t, archive).run(t.Context())
		fails(t, err, "nothing was restored", "already is the cluster "+source.id, "it has succeeded")
	})
	var saved *Saved
	t.Run("a rollback without a manifest", func(t *testing.T) {
		target.root = source.root
		target.write("kv/canary", map[string]any{"value": "later"})
		r := target.restoring(t, noManifest)
		_, err := r.run(t.Context())
		fails(t, err, "is in use")
		r = target.restoring(t, noManifest)
		r.Overwrite, r.Backups = source.id, noManifest // which is no folder
		_, err = r.run(t.Context())
		fails(t, err, "nothing was restored: cannot save the present state", "--no-backup")
		r = target.restoring(t, noManifest)
		r.Overwrite = source.id
		result, err := r.run(t.Context())
		must.NoError(t, err)
		if value, err := target.canary(source.root); value != "archived" || result.ClusterID != source.id || result.NeedsRestart {
			t.Fatalf("the canary is %q, %v; %+v", value, err, result)
		}
		saved = result.Saved
	})
	t.Run("the return to the saved state", func(t *testing.T) {
		folder := filepath.Join(filepath.Dir(noManifest), "replaced")
		if saved == nil || filepath.Dir(saved.Archive) != folder {
			t.Fatalf("the roll-back has saved %+v", saved)
		}
		if newest, err := snapshot.Newest(filepath.Dir(noManifest)); err == nil {
			t.Errorf("%s counts as a backup", newest)
		}
		known := must.Get(snapshot.CheckFile(saved.Archive, nil))
		if m := known.Manifest; known.Content != nil || m.ClusterID != source.id || m.Server != product {
			t.Errorf("without a key, the saved state shows %+v, and the manifest is %+v", known.Content, m)
		}
		// An archive in clear needs no identity, but the state that it overwrites is still encrypted.
		t.Setenv("XDG_CONFIG_HOME", t.TempDir())
		plain := must.Get(age.Decrypt(bytes.NewReader(must.Get(os.ReadFile(saved.Archive))), w.identity))
		r := target.restoring(t, filepath.Join(folder, "later.snap"))
		must.NoError(t, os.WriteFile(r.Archive, must.Get(io.ReadAll(plain)), 0o600))
		r.Overwrite, r.Identities = source.id, nil
		second := must.Get(r.run(t.Context())).Saved
		if value, err := target.canary(source.root); value != "later" || filepath.Dir(second.Archive) != folder {
			t.Fatalf("the canary is %q, %v; %+v", value, err, second)
		}
		r = target.restoring(t, second.Archive)
		r.Overwrite, r.Identities, r.NoBackup = source.id, must.Get(snapshot.ReadIdentities(second.KeyFile)), true
		third := must.Get(r.run(t.Context())).Saved
		if value, err := target.canary(source.root); value != "archived" || third != nil {
			t.Fatalf("the canary is %q, %v; %+v", value, err, third)
		}
		if archives := snapshot.ListDirectory(t.Context(), folder).Archives; len(archives) != 2 {
			t.Errorf("%d states are kept, want 2", len(archives))
		}
	})
}
