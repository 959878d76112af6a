package systemd_test

import (
	"slices"
	"strings"
	"testing"
)

// The server's unit wants this unit, and systemd starts wanted units even if the server cannot start.
func TestNodeWithAClosedGateDoesNotAskItsTPMForShares(t *testing.T) {
	const start = "sealed/remembers/usr/lib/systemd/system/hostcheck-unseal@start.service.d/50-start.conf"
	for _, key := range []string{"Requires", "After"} {
		if units := strings.Fields(setting(t, start, key)); !slices.Contains(units, "hostcheck-gate.service") {
			t.Errorf("%s= lists %q, and not the gate", key, units)
		}
	}
}
