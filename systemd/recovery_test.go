package systemd_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/systemd"
)

func TestEncryptedPartitionsAreCreatedOnlyWithADeliveredRecoveryKey(t *testing.T) {
	const unit = "sealed/encrypted/usr/lib/systemd/system/strongroom-data.service"
	for _, key := range []string{"Requires", "After"} {
		if units := strings.Fields(setting(t, unit, key)); !slices.Contains(units, "strongroom-recovery.service") {
			t.Errorf("%s= lists %q, and not the recovery key's unit", key, units)
		}
	}
	if text := string(must.Get(fs.ReadFile(systemd.Files, unit))); !strings.Contains(text, "\nAssertPathExists=/run/strongroom-recovery/key\n") {
		t.Error("the unit starts without the recovery key")
	}
}
