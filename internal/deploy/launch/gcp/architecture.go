package gcp

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/deploy/launch"
)

// armSeries are the machine series with ARM processors.
var armSeries = []string{"a4x", "c4a", "n4a", "t2a"}

// architecture returns that of a machine type.
func architecture(machineType string) string {
	if series, _, _ := strings.Cut(machineType, "-"); slices.Contains(armSeries, series) {
		return launch.ARM64
	}
	return launch.AMD64
}
