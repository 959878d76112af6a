package unmanaged

import (
	"context"
	"net/netip"
	"path"
	"strings"
	"testing"
	"unicode"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
)

// FuzzQuote: a name is one word of a shell in one line, whatever characters it has.
func FuzzQuote(f *testing.F) {
	for _, seed := range []string{"/etc/vault.d/vault.hcl", "", "a b", "it's", "$(reboot)\n`reboot`", "a'\\''b", "\x1b[0m"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		word := quote(name)
		if strings.ContainsFunc(word, unicode.IsControl) {
			t.Fatalf("%q has a control character", word)
		}
		if isPlainWord(word) {
			return
		}
		inside, ok := strings.CutPrefix(word, "'")
		inside, end := strings.CutSuffix(inside, "'")
		if !ok || !end || strings.Contains(strings.ReplaceAll(inside, `'"'"'`, ""), "'") {
			t.Errorf("%q is not one quoted word", word)
		}
	})
}

// FuzzFiles: no configuration of SSH and no table of mounts or unit property stops the checks.
func FuzzFiles(f *testing.F) {
	f.Add("Include *.conf\nMatch User a\nPasswordAuthentication yes\nPort 22\nPort=\"2222\"\n", "1 2 3:4 / / rw - ext4 /dev/a rw\n", `[["/usr/bin/vault",["vault","server"],false]]`)
	f.Add("Include /etc/ssh/sshd_config", "1 2 3:4 /a\\040b /c rw - x", "[[1,2]]")
	f.Fuzz(func(t *testing.T, ssh, mounts, property string) {
		h := hosttest.New().File(sshdConfig, ssh).File("/proc/1/mountinfo", mounts).File("/proc/2/mountinfo", mounts)
		r := &run{ctx: context.Background(), Host: h}
		r.readSSHD(strings.Fields(property))
		parseRotations("rules", ssh)
		capabilityText(mounts, harmless)
		files, _ := containerFiles(h, 2)
		if p := files.onHost("/vault/config"); !path.IsAbs(p) {
			t.Errorf("%q is not a path", p)
		}
		launchOf(hosttest.New(), host.Unit{Properties: map[string]string{"ExecStart": property, "Environment": property}})
		newLaunchReader(hosttest.New()).inText(property, 0)
	})
}

// FuzzNetworkTables checks that no content of the files in /proc/net stops the checks.
func FuzzNetworkTables(f *testing.F) {
	f.Add("  0: 0100007F:2008 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0  0 5000 1\n")
	f.Add("eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\n")
	f.Add("20010db8000000000000000000000002 02 40 00 80 eth0\n  |-- 192.0.2.2\n     /32 host LOCAL\n")
	f.Fuzz(func(t *testing.T, table string) {
		sockets := map[string]netip.AddrPort{}
		_ = listening(table, 0, sockets)
		for name, address := range sockets {
			if !address.IsValid() {
				t.Errorf("%s has no valid address", name)
			}
		}
		parseAddresses6(table)
		localAddresses(table)
	})
}
