package node_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

func TestVirtualIPs(t *testing.T) {
	for list, want := range map[string]string{
		`"10.0.0.9", "2001:db8::/96"`: "",
		`"10.0.0.0/24"`:               `"10.0.0.0/24" contains other machines`,
		`"2001:db8::/64"`:             `"2001:db8::/64" contains other machines`,
		`"vault.example.net"`:         "host names are not supported",
	} {
		config, err := node.Parse("node.hcl", []byte(good+"virtual_ips = ["+list+"]\n"), image)
		switch {
		case want != "":
			if err == nil || !strings.Contains(hints.Render(err), want) {
				t.Errorf("%s: %v, want an error with %q", list, err, want)
			}
		case err != nil:
			t.Errorf("%s: %v", list, err)
		case !slices.Equal(config.VirtualIPs, node.Networks{"10.0.0.9/32", "2001:db8::/96"}):
			t.Errorf("%s: %v", list, config.VirtualIPs)
		}
	}
}
