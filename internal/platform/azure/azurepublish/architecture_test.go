package azurepublish_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/azure/azurepublish"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

func TestArchitecture(t *testing.T) {
	g := newGroup(t)
	r, _ := request(t)
	c := config()
	r.Image.Architecture, c.Size = publish.ARM64, "Standard_D2ps_v6"
	if _, err := azurepublish.Publish(t.Context(), g.clients(), c, r); err != nil {
		t.Fatal(err)
	}
	if got := at(g.there["galleries/images/images/strongroom-vault"], "properties", "architecture"); got != "Arm64" {
		t.Errorf("the definition is for %v", got)
	}

	for image, others := range map[string][]string{
		publish.ARM64: {"Standard_D2s_v5", "Standard_NP10s", "Standard_E4-2ads_v5"},
		publish.AMD64: {"Standard_D2ps_v6", "Standard_B2pts_v2", "standard_e2pds_v5"},
	} {
		r.Image.Architecture = image
		for _, c.Size = range others {
			if _, err := azurepublish.Publish(t.Context(), g.clients(), c, r); err == nil || !strings.Contains(err.Error(), "azure.vm_size: "+c.Size+" is for ") {
				t.Errorf("%s for an image for %s: %v", c.Size, image, err)
			}
		}
	}

	// An image definition is for one architecture.
	r.Image.Architecture, c.Size = publish.AMD64, "Standard_D2s_v5"
	if _, err := azurepublish.Publish(t.Context(), g.clients(), c, r); err == nil || !strings.Contains(err.Error(), "is for Arm64 and not for x64") {
		t.Errorf("a definition of the other architecture: %v", err)
	}
}

func TestSizesWithoutTrustedLaunchAreRefusedBeforeTheBake(t *testing.T) {
	for size, refused := range map[string]bool{
		"Standard_D2ps_v5": true, "standard_e2pds_v5": true, "Standard_B2pts_v2": true, "Standard_A2m_v2": true,
		"Standard_D2_v2": true, "Standard_D4_v3": true, "Standard_D2ps_v6": false, "Standard_E4pds_v10": false,
		"Standard_D2s_v3": false, "Standard_DS2_v2": false, "Standard_D2_v5": false, "Standard_B2s": false,
	} {
		c := config()
		c.Size = size
		if err := c.Check("vault", nil); (err != nil) != refused || refused && !strings.Contains(err.Error(), "Trusted Launch") {
			t.Errorf("%s: %v", size, err)
		}
	}
}

func TestARM64ImageWithAnotherConsoleGetsAWarning(t *testing.T) {
	for console, warned := range map[string]bool{"ttyS0,115200": true, "ttyAMA0,115200": false} {
		r, _ := request(t)
		var log strings.Builder
		r.Log = slog.New(hints.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		c := config()
		r.Image.Architecture, r.Image.Parameters, c.Size = publish.ARM64, map[string]string{"console": console}, "Standard_D2ps_v6"
		_, err := azurepublish.Publish(t.Context(), newGroup(t).clients(), c, r)
		if err != nil || strings.Contains(log.String(), "ttyAMA0,115200") != warned {
			t.Errorf("%s: %v, and the log is %q", console, err, &log)
		}
	}
}
