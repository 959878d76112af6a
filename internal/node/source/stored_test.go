package source

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldEncryptedStoreOpens(t *testing.T) {
	m := newSeeded(t)
	m.put(keystore.UnitPath, nil)
	must.NoError(t, os.CopyFS(m.path("/var/lib/hostcheck"), os.DirFS(surface.Directory(t, "cbeeee6f/encrypted/state"))))
	store := keystore.Store{Root: m.Root}
	must.NoError(t, store.Unlock(surface.Directory(t, "cbeeee6f/encrypted/data")))
	if got := m.storedSecrets()[sealToken]; string(got) != "SECRET-token" {
		t.Errorf("the seed's token is %q", got)
	}
	surface.Whole(t, "cbeeee6f/encrypted/state/seed-digests.json", m.movedDigests())
	if !bytes.Equal(must.Get(store.Read("tls")), surface.Data(t, "cbeeee6f/node/keyring.json")) {
		t.Error("the keyring differs")
	}

	file := must.Get(filepath.Glob(m.path(keystore.Directory + "/tls@*")))[0]
	must.NoError(t, os.WriteFile(file, []byte(`{"schema":"strongroom.node-secret/v999"}`), 0o600))
	_, readErr := store.Read("tls")
	if err := store.Write("tls", nil); !errors.Is(readErr, stored.ErrNewer) || !errors.Is(err, stored.ErrNewer) {
		t.Errorf("a later version: got %v and %v", readErr, err)
	}
}
