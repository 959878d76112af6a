package configure_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/collector"
)

func TestTheCollectorIsSizedForTheMachine(t *testing.T) {
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config, "node.example"))
	for _, c := range []struct {
		memory uint64
		locked bool
		want   string
	}{
		{8 << 30, false, "GOGC=400\nGOMEMLIMIT=4505MiB\n"},
		{8 << 30, true, ""},
		{0, false, ""},
	} {
		o.Memory = func() uint64 { return c.memory }
		o.Baked.MemoryLock = c.locked
		must.Get(configure.Run(t.Context(), o))
		if got := read(t, o.Root, collector.EnvironmentFile); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
	// hostcheck verify wants each environment file of a server closed, as one that may contain credentials.
	if mode := must.Get(os.Stat(filepath.Join(o.Root, collector.EnvironmentFile))).Mode(); mode != 0o600 {
		t.Errorf("the file has the mode %v", mode)
	}
}
