//go:build bake && slow

package image_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// A stock image has no findings: neither its programs, nor its libraries, nor Vault, nor hostcheck, which
// knows what secrets look like.
func TestLeakGateOnStockImages(t *testing.T) {
	for _, distribution := range imagetest.Distributions() {
		t.Run(distribution, func(t *testing.T) {
			a := finalized(t, distribution, servertest.Binary(t, servertest.Vault), nil, nil)
			if err := a.LeakGate(t.Context()); err != nil {
				t.Fatal(err)
			}
		})
	}
}
