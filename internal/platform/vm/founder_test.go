package vm

import (
	"bytes"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

func TestSeedForEarlierHoldersGetsNoCertificate(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		must.NoError(t, os.Remove(m.dir.Path("keys/holders/alice.pub")))
		for range 2 {
			bob := platformtest.NewPublicKey()
			must.NoError(t, m.WriteSecret("keys/holders/bob.pub", bob))
			requireError(t, m.up(clusterdir.Options{}), "--replace-machine prod-1")
			m.obey(m.scriptsOf(m.up(replacing("prod-1")))...)
			if !bytes.Contains(m.at(first).files[seed.Config], bob) {
				t.Error("the new seed lacks the holder's key")
			}
		}
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(3)
	})
}
