package nodestatus

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestAPortInABondIsReportedWithItsOwnAddress(t *testing.T) {
	r := Reader{Root: t.TempDir()}
	if macs := r.macs(); macs != nil {
		t.Errorf("a node that cannot look reports %q", macs)
	}
	for name, mac := range map[string]string{
		"lo/address": "00:00:00:00:00:00", "bond0/address": "52:54:00:00:00:01", "eth1/address": "52:54:00:00:00:01",
		"eth1/bonding_slave/perm_hwaddr": "52:54:00:00:00:02",
	} {
		path := r.path("sys/class/net/" + name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(mac+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if macs := r.macs(); !slices.Equal(macs, []string{"52:54:00:00:00:01", "52:54:00:00:00:02"}) {
		t.Errorf("the addresses are %q", macs)
	}
}
