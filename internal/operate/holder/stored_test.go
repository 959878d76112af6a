package holder

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func TestOldKnownMachinesAreRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/shares/known-machines"
	h := Holder{Folder: keyshares.Folder(t.TempDir())}
	another := &Recipient{Pinned: &nodeclient.Pinned{Key: "another"}, Machine: appraise.Machine{TPM: "ef"}}
	surface.Stored(t, sample, knownFormat, surface.InFile(h.knownPath(), func() error {
		return h.record(another)
	}))
}
