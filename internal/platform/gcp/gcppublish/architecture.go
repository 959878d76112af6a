package gcppublish

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// armSeries are the machine series with ARM processors.
var armSeries = []string{"a4x", "c4a", "n4a", "t2a"}

// architecture returns that of a machine type.
func architecture(machineType string) string {
	if series, _, _ := strings.Cut(machineType, "-"); slices.Contains(armSeries, series) {
		return publish.ARM64
	}
	return publish.AMD64
}
