package source

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// A seed stays attached while its node is upgraded in place, so later releases read it and accept its signature.
func TestOldSeed(t *testing.T) {
	compressed, err := gzip.NewReader(bytes.NewReader(surface.Data(t, "14af6f49/seed/seed.iso.gz")))
	if err != nil {
		t.Fatal(err)
	}
	volume, err := io.ReadAll(compressed)
	if err != nil {
		t.Fatal(err)
	}
	asText := texts{"user-data": string(surface.Data(t, "14af6f49/seed/seed.guestinfo"))}
	for _, form := range []string{"volume", "text"} {
		m := newSeeded(t)
		m.put("/usr/lib/strongroom/seed-keys.pem", surface.Data(t, "14af6f49/seed/seed.pub"))
		if form == "volume" {
			m.attach("sr0", volume)
		} else {
			m.attach("sr0", m.image(asText, nil))
		}
		must.NoError(m.t, m.Collect(t.Context()))
		d, err := m.Find(t.Context())
		if err != nil || !bytes.Equal(d.Content, surface.Data(t, "14af6f49/seed/"+seed.Config)) {
			t.Errorf("%s: got %q: %v", form, d.Content, err)
		}
		m.stores(texts{node.CredentialKey: "the node's key\n"})
	}
}
