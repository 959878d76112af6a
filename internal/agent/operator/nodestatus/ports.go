package nodestatus

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/text"
)

// macs returns the addresses of the network ports, by which "imagebuild rack" knows the hardware that a node runs on.
func (r Reader) macs() []string {
	dir := r.path("sys/class/net")
	ports, _ := os.ReadDir(dir)
	var macs []string
	for _, port := range ports {
		// A port in a bond has the bond's address, and keeps its own in the second file.
		for _, name := range []string{"address", "bonding_slave/perm_hwaddr"} {
			content, _ := text.ReadFile(filepath.Join(dir, port.Name(), name))
			mac := strings.TrimSpace(string(content))
			if strings.Trim(mac, "0:") != "" {
				macs = append(macs, mac)
			}
		}
	}
	slices.Sort(macs)
	return slices.Compact(macs)
}
