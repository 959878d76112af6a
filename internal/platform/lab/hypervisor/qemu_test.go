package hypervisor

import (
	"maps"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSeedIsAttachedAsADiskOrAsCredentials(t *testing.T) {
	l := Lab(t.TempDir())
	files := map[string][]byte{seed.Config: []byte("config"), node.CredentialTicket: []byte("ticket")}
	parts := Parts{Image: l.path("image"), Seed: must.Get(seed.Image(files, must.Get(nodekey.New())))}
	must.NoError(t, os.WriteFile(parts.Image, make([]byte, 4096), 0o600))
	attached := func(name string) qemu.Config {
		must.NoError(t, l.Create(t.Context(), name, parts))
		config := qemu.Config{Name: name}
		must.NoError(t, l.attachSeed(&config))
		return config
	}
	if config := attached("a"); len(config.Extra) != 1 || len(config.Credentials) > 0 {
		t.Errorf("as a disk: %+v", config)
	}

	parts.SeedAsCredentials = true
	config := attached("b")
	got := map[string]string{}
	for _, c := range config.Credentials {
		got[c.Name] = string(c.Value.Reveal())
	}
	if len(config.Extra) > 0 || !maps.Equal(got, map[string]string{node.CredentialConfig: "config", node.CredentialTicket: "ticket"}) {
		t.Errorf("as credentials: %q, and the disks %v", got, config.Extra)
	}
}
