//go:build !linux

package scalinggroup

import (
	"net/netip"
	"runtime"
)

func routeDoubts([]netip.Prefix) []string {
	return []string{"not checked: up cannot read the routes on " + runtime.GOOS}
}
