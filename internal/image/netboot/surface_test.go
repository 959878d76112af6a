package netboot

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldManifest(t *testing.T) {
	m, err := parseManifest(surface.Data(t, "netboot.json"))
	if err != nil {
		t.Fatal(err)
	}
	surface.Whole(t, "netboot.json", m)
}
