package snapshot

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
)

func TestBackupIsDueWhenTheClusterHasAnotherKindOfSeal(t *testing.T) {
	source := &server{archive: usual().bytes(t)} // with the seal transit
	tk := taker(t, source, key(t), File{Directory: t.TempDir()})
	for i, c := range []struct {
		seal   string
		stored bool
	}{{"transit", true}, {"transit", false}, {"", false}, {"awskms", true}} {
		standing := leads()
		standing.Seal = c.seal
		source.standing = []cluster.SourceState{standing}
		if r, err := tk.Run(t.Context(), false); err != nil || r.Sinks[0].Stored != c.stored {
			t.Errorf("run %d with the seal %q: %+v, %v", i+1, c.seal, r, err)
		}
	}
}
