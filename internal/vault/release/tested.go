package release

import "slices"

// Tested lists the releases with which an image was baked and booted, by product and oldest first.
// docs/reference/compatibility.md shows it.
var Tested = map[string][]string{
	"vault":   {"1.20.4", "1.21.1", "1.21.4", "2.0.1", "2.2.3"},
	"openbao": {"2.5.5", "2.6.2", "2.6.6", "2.7.4"},
}

// IsTested reports whether [Tested] lists exactly this release. Another edition, such as +ent, is another release.
func IsTested(product, version string) bool { return slices.Contains(Tested[product], version) }
