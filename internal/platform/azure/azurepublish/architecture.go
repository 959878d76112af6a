package azurepublish

import (
	"regexp"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v9"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

// sizeFeatures are the letters behind the number of processors: "ps" in Standard_D2ps_v6.
var sizeFeatures = regexp.MustCompile(`^[A-Za-z]+_[A-Za-z]+\d+(?:-\d+)?([a-z]*)`)

// architecture returns that of a VM size. ARM processors have the feature p:
// https://learn.microsoft.com/azure/virtual-machines/vm-naming-conventions
func architecture(size string) string {
	if features := sizeFeatures.FindStringSubmatch(size); features != nil && strings.Contains(features[1], "p") {
		return publish.ARM64
	}
	return publish.AMD64
}

var (
	// generation1 are the sizes that cannot boot by UEFI.
	generation1 = regexp.MustCompile(`(?i)^[a-z]+_(a\d+m?(_v2)?|d\d+(_v[23])?)$`)
	beforeV6    = regexp.MustCompile(`(?i)_v[1-5]$`)
)

// hasTrustedLaunch is false for the usual sizes that are known to lack it. Of the ARM processors, Cobalt (v6) is the
// first to support it: https://learn.microsoft.com/azure/virtual-machines/trusted-launch#virtual-machines-sizes
func hasTrustedLaunch(size string) bool {
	return !generation1.MatchString(size) && (architecture(size) != publish.ARM64 || !beforeV6.MatchString(size))
}

// checkConsole warns about an image for arm64 that names another console than the serial port of Azure's machines.
func (p *publication) checkConsole() {
	console := p.image.Parameters["console"]
	if p.image.Architecture == publish.ARM64 && console != "" && !strings.HasPrefix(console, "ttyAMA0") {
		p.log.Warn(hints.Text("the image's console is "+console+", so the serial log of its nodes may stay empty",
			`bake images for arm64 on Azure with parameters = { console = "ttyAMA0,115200" }`))
	}
}

// architecture returns that of the image.
func (p *publication) architecture() armcompute.Architecture {
	if p.image.Architecture == publish.ARM64 {
		return armcompute.ArchitectureArm64
	}
	return armcompute.ArchitectureX64
}
