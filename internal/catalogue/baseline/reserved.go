package baseline

import (
	_ "embed"
	"strings"
	"sync"
)

// reservedNames has a line "WHAT NAME" for each family, control, parameter, resource and drop-in of the first release. No site can ever have used
// these names. Any other name may be a site's by the time the catalogue takes it, so this list never grows.
//
//go:embed reserved.txt
var reservedNames string

// reserved reports whether a name is the catalogue's alone. The catalogue yields every other name to a site: see sitenames.go and sitefiles.go.
func reserved(what, name string) bool {
	return reservedLines()[what+" "+name]
}

var reservedLines = sync.OnceValue(func() map[string]bool {
	lines := map[string]bool{}
	for line := range strings.SplitSeq(reservedNames, "\n") {
		lines[line] = true
	}
	return lines
})
