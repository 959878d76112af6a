package configure

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/keystore"
)

func TestOldKeptFileIsRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/reloaded/state/kept-config.json"
	root := t.TempDir()
	surface.Stored(t, sample, keptFormat, surface.InFile(root+node.KeptConfigPath, func() error {
		return surface.Value[kept](t, sample).write(root)
	}))
}

func TestOldCredentialsAreRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/reloaded/state/secrets/credentials"
	root := t.TempDir()
	surface.Stored(t, sample, changesFormat, surface.InFile(root+keystore.Directory+"/credentials", func() error {
		return surface.Value[storedChanges](t, sample).write(root)
	}))
}

func TestOldKeyringIsRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/node/keyring.json"
	format := stored.Format[struct {
		Pairs any `json:"pairs"`
		Next  any `json:"next"`
	}]{Schema: "strongroom.keyring/v1"}
	store := keyringStore{root: t.TempDir()}
	surface.Stored(t, sample, format, surface.InFile(store.root+keystore.Directory+"/tls", func() error {
		ring, err := store.read(t.Context())
		if err != nil {
			return err
		}
		return store.write(ring)
	}))
}
