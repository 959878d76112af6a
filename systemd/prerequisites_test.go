package systemd_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/systemd"
)

// requireStartOnlyAfter requires that a unit starts only when another one has succeeded.
func requireStartOnlyAfter(t *testing.T, file, needed string) {
	t.Helper()
	for _, key := range []string{"Requires", "After"} {
		if units := strings.Fields(setting(t, file, key)); !slices.Contains(units, needed) {
			t.Errorf("%s= lists %q, and not %s", key, units, needed)
		}
	}
}

// The server's unit wants this unit, and systemd starts wanted units even if the server cannot start.
func TestNodeWithAClosedGateDoesNotAskItsTPMForShares(t *testing.T) {
	const start = "sealed/remembers/usr/lib/systemd/system/hostcheck-unseal@start.service.d/50-start.conf"
	requireStartOnlyAfter(t, start, "hostcheck-gate.service")
}

func TestEncryptedPartitionsAreCreatedOnlyWithADeliveredRecoveryKey(t *testing.T) {
	const unit = "sealed/encrypted/usr/lib/systemd/system/strongroom-data.service"
	requireStartOnlyAfter(t, unit, "strongroom-recovery.service")
	if text := string(must.Get(fs.ReadFile(systemd.Files, unit))); !strings.Contains(text, "\nAssertPathExists=/run/strongroom-recovery/key\n") {
		t.Error("the unit starts without the recovery key")
	}
}
