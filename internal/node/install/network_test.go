package install_test

import (
	"bytes"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func put(t *testing.T, root, name string, content []byte) {
	t.Helper()
	must.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
	must.NoError(t, os.WriteFile(filepath.Join(root, name), content, 0o644))
}

func TestTheInstallerUsesOnlyItsOwnMachinesNetwork(t *testing.T) {
	const config = `cluster { name = "private" }
server { "ui" = true } # Only the server's syntax allows these quotes.
network {
  ethernet "eno1" {}
  vlan "vault" {
    id        = 30
    link      = "eno1"
    addresses = ["192.0.2.7/24"]
  }
}`
	links := []netconf.Link{{Name: "lo"}, {Name: "eno1", MAC: "02:00:00:00:00:01"}, {Name: "eno2", MAC: "02:00:00:00:00:02"}}
	own, err := install.NetworkFile(links[1].MAC, []byte(config))
	must.NoError(t, err)
	if bytes.Contains(own, []byte("private")) {
		t.Errorf("the medium carries more than the network: %s", own)
	}
	other, err := install.NetworkFile("02:00:00:00:00:99", []byte(config))
	must.NoError(t, err)
	for name, c := range map[string]struct {
		medium []byte
		vlan   int
		said   string
		counts map[string]int // of lines in the files
	}{
		"DHCP knows a port by its address":  {nil, 0, "DHCP on every port", map[string]int{"ClientIdentifier=mac": 1}},
		"each port asks in the VLAN":        {nil, 70, "VLAN 70", map[string]int{"Id=70": 2, "DHCP=yes": 2}},
		"the medium has precedence":         {own, 70, "using the network block", map[string]int{"Address=192.0.2.7/24": 1, "Id=70": 0}},
		"another machine keeps its address": {other, 0, "00:99", map[string]int{"Address=192.0.2.7/24": 0}},
		"a damaged block is left out": {bytes.Replace(own, []byte("30"), []byte("9000"), 1), 0, "not valid",
			map[string]int{"Address=192.0.2.7/24": 0}},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			if c.medium != nil {
				put(t, root, ".extra/global_credentials/network.cred", c.medium)
			}
			var said, written string
			must.NoError(t, install.SetUpNetwork(root, install.Order{VLAN: c.vlan}, links, func(line string) { said += line }))
			must.NoError(t, filepath.WalkDir(filepath.Join(root, "run"), func(path string, _ fs.DirEntry, err error) error {
				content, _ := os.ReadFile(path) // A directory adds nothing.
				written += string(content)
				return err
			}))
			if !strings.Contains(said, c.said) {
				t.Errorf("it says %q", said)
			}
			for line, want := range c.counts {
				if got := strings.Count(written, "\n"+line+"\n"); got != want {
					t.Errorf("%s occurs %d times, want %d:\n%s", line, got, want, written)
				}
			}
		})
	}
}

func TestAPortThatHasGotNoLeaseIsShownWithoutAnAddress(t *testing.T) {
	local := []netip.Prefix{netip.MustParsePrefix("fe80::1/64")}
	got := install.DescribeLinks([]netconf.Link{{Name: "lo"}, {Name: "eno1", MAC: "A"},
		{Name: "eno2", MAC: "B", Carrier: true, Addresses: local}})
	if got != "eno1 A has no link; eno2 B has a link, and no address" {
		t.Error(got)
	}
}
