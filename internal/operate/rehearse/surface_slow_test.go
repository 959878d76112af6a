//go:build slow

package rehearse

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// An old archive is restored in today's server, with the secret that was in the cluster.
func TestOldArchiveRestored(t *testing.T) {
	binary, dir := program(t, "vault"), surface.Directory(t, "node")
	archive, err := snapshot.Newest(filepath.Join(dir, "snapshots"))
	if err != nil {
		t.Fatal(err)
	}
	identities, err := snapshot.ReadIdentities(filepath.Join(dir, "age-identity.txt"))
	if err != nil {
		t.Fatal(err)
	}
	secret := func(name string) reference.Secret {
		line, err := text.Line(surface.Data(t, "node/"+name))
		if err != nil {
			t.Fatal(err)
		}
		return reference.NewSecret(line)
	}
	r, err := Run(t.Context(), Options{Archive: archive, Identities: identities, Program: binary, UnsealKeys: []reference.Secret{secret("unseal-key")},
		Canary: "kv/canary", Token: secret("root-token"), Directory: t.TempDir(), Timeout: time.Minute, Print: func(line string) { t.Log(line) }, Now: time.Now})
	if err != nil || r.Canary != "kv/canary" {
		t.Errorf("%+v, %v", r, err)
	}
}
