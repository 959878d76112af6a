package rack

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldRecordIsRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/rack.state/vault-1.json"
	m := &machine{recordPath: filepath.Join(t.TempDir(), "vault-1.json")}
	toggle := func(r *record) error {
		r.Leaving = !r.Leaving
		return nil
	}
	surface.Stored(t, sample, recordFormat, surface.InFile(m.recordPath, func() error {
		return errors.Join(m.change(toggle), m.change(toggle))
	}))
}

func TestOldBootMethodsAndErasuresAreReadWhole(t *testing.T) {
	const state = "cbeeee6f/rack.state"
	m := &machine{recordPath: filepath.Join(surface.Directory(t, state), "vault-1.json")}
	m.Machine = &inventory.Machine{Name: "vault-1", MAC: "52:54:00:00:00:01"}
	surface.Whole(t, state+"/boot/vault-1.json", m.readBootHistory())
	surface.Whole(t, state+"/erasures/vault-1_unfinished.json", m.unfinishedErasure())
}
