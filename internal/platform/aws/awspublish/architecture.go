package awspublish

import (
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// instanceFamily is the part of an instance type before the dot: series, generation and options, such as m, 7 and gd.
var instanceFamily = regexp.MustCompile(`^[a-z]+\d+([a-z]*)`)

// architecture returns that of an instance type. Graviton processors have the option g; only A1 is older than these names.
func architecture(instanceType string) string {
	family, _, _ := strings.Cut(instanceType, ".")
	if options := instanceFamily.FindStringSubmatch(family); family == "a1" || options != nil && strings.Contains(options[1], "g") {
		return publish.ARM64
	}
	return publish.AMD64
}
