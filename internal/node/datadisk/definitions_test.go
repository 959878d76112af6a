package datadisk_test

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/node/datadisk"
)

// The tests of package systemd run systemd-repart with what Arrange writes. A definition for an encrypted partition on the wrong disk would create
// a partition there.
func TestArrangeUsesOnlyAnUnambiguousDisk(t *testing.T) {
	for name, c := range map[string]struct {
		other   []string
		written int
	}{
		"another disk is foreign":       {[]string{"Windows", ""}, 2},
		"another disk has an image too": {[]string{"strongroom-esp", "strongroom-root"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.write("usr/lib/strongroom/repart.d/50-vault.conf", "")
			m.write("usr/lib/strongroom/repart.d/53-vault.conf", "[Partition]\n")
			m.disk("sda", "", size, c.other...)
			m.disk("sdb", "", size, "strongroom-var", "strongroom-audit", "strongroom-vault")
			m.write("sys/block/sdc/sdc1/size", "") // it is being added, and has no uevent yet
			if _, err := datadisk.Arrange(m.root); err != nil {
				t.Fatal(err)
			}
			if written, _ := filepath.Glob(filepath.Join(m.root, "run/repart.d/*.conf")); len(written) != c.written {
				t.Errorf("%q were written, want %d definitions", written, c.written)
			}
		})
	}
}
