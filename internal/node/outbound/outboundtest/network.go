// Package outboundtest puts a test on a node with the catalogue's firewall, in network namespaces of its own.
package outboundtest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// Network connects the node, which is the test's process, to one other namespace. The node has 192.0.2.1 and
// 2001:db8::1. The other side has 192.0.2.2, 2001:db8::2, and all of 198.18.0.0/15, 2001:db8:1::/64 and 169.254.0.0/16.
type Network struct {
	Firewall *resource.Firewall
	t        testing.TB
	outside  nstest.Network
}

// Enter runs the test or benchmark again in new namespaces. It returns the network in that run, and nil in the first.
func Enter(t testing.TB) *Network {
	t.Helper()
	if !nstest.Inside(t) {
		return nil
	}
	n := &Network{t: t, outside: nstest.NewNetwork(t)}
	const both = "link set lo up\nlink set eth0 up\naddr add 192.0.2.%[1]d/24 dev eth0\naddr add 2001:db8::%[1]d/64 dev eth0 nodad\n"
	n.run(fmt.Sprintf("link add eth0 type veth peer name eth0 netns %s\n", n.outside)+fmt.Sprintf(both, 1)+
		"route add default via 192.0.2.2\nroute add ::/0 via 2001:db8::2\n", "ip", "-batch", "-")
	n.Outside(func() {
		n.run(fmt.Sprintf(both, 2)+"route add local 198.18.0.0/15 dev lo\nroute add local 169.254.0.0/16 dev lo\n"+
			"route add local 2001:db8:1::/64 dev lo\n", "ip", "-batch", "-")
	})
	for _, c := range checktest.Compile(t, checktest.Profile()).Controls {
		for _, r := range c.Resources {
			if f, ok := r.(*resource.Firewall); ok {
				n.Firewall = f
			}
		}
	}
	n.Load(n.Firewall)
	return n
}

// Outside calls f in the other namespace, where the sockets and processes that f creates stay.
func (n *Network) Outside(f func()) {
	n.outside.Do(f)
}

// Load replaces the node's ruleset, as nftables.service does.
func (n *Network) Load(f *resource.Firewall) {
	files, err := f.Render(control.Profile{})
	if err != nil {
		n.t.Fatal(err)
	}
	n.run(string(files[0].Content), "nft", "-f", "-")
}

// Replace changes the content of a file for this test only.
func (n *Network) Replace(path, content string) {
	nstest.ReplaceFile(n.t, path, content)
}

func (n *Network) run(input, program string, arguments ...string) {
	cmd := exec.Command(program, arguments...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		n.t.Errorf("%s: %v\n%s", program, err, out)
	}
}
