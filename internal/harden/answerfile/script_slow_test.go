//go:build bake && slow

package answerfile

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/harden/hardentest"
)

// The script makes of an installer's tree what the provisioner makes of a machine: hostcheck passes it.
func TestInstallScript(t *testing.T) {
	b := newBench(t)
	b.config.Network = &Network{Address: "192.0.2.10/24", Gateway: "192.0.2.1", Nameserver: []string{"192.0.2.53"}}
	b.render(t)
	hardentest.Unpack(t, b.tree)
	// An installer of ours makes no account.
	if out, err := exec.Command("chroot", b.tree, "userdel", "--remove", "build").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	b.kernel(t)
	// What Debian's installer leaves behind when its own hooks do not run.
	for _, own := range []string{"etc/dpkg/dpkg.cfg.d/force-unsafe-io", "etc/apt/apt.conf.d/00IgnoreTimeConflict", "etc/apt/apt.conf.d/00trustcdrom"} {
		if err := os.WriteFile(filepath.Join(b.tree, own), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	out, err := b.install(t, "sh", "-u")
	if err != nil || !strings.Contains(out, "the system is installed and verified") {
		t.Fatalf("%v: %s", err, out[max(0, len(out)-6000):])
	}
	if len(b.bootable(t)) == 0 {
		t.Error("nothing is left to boot")
	}
	for _, gone := range []string{".strongroom-install", "usr/sbin/sshd", "usr/bin/sudo", "etc/ssh", "usr/sbin/policy-rc.d",
		"etc/dpkg/dpkg.cfg.d/force-unsafe-io", "etc/apt/apt.conf.d/00IgnoreTimeConflict", "etc/apt/apt.conf.d/00trustcdrom"} {
		if _, err := os.Lstat(filepath.Join(b.tree, gone)); err == nil {
			t.Errorf("%s is still there", gone)
		}
	}
	if text, err := os.ReadFile(filepath.Join(b.tree, "usr/lib/os-release")); err != nil || !bytes.Contains(text, []byte("IMAGE_VERSION=1.0.0")) {
		t.Errorf("os-release: %s, %v", text, err)
	}
	network, err := os.ReadFile(filepath.Join(b.tree, "etc/systemd/network/10-site.network"))
	if want := "[Match]\nType=ether\nMACAddress=" + defaultPort(t) + "\n\n[Network]\nAddress=192.0.2.10/24\n"; err != nil || !strings.HasPrefix(string(network), want) {
		t.Errorf("the network is %q, %v; want %q", network, err, want)
	}
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil || strings.Contains(string(mounts), b.tree) {
		t.Errorf("something is still mounted: %v", err)
	}

	// A secret in the tree is found, and the disk does not boot.
	if err := os.WriteFile(filepath.Join(b.tree, "etc/backup.key"), []byte(secretKey), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err = b.install(t, "sh", "-u")
	if err == nil || !strings.Contains(out, "leaked-secrets-absent") || !strings.Contains(out, "INSTALLATION FAILED") {
		t.Errorf("with a private key in it: %v: %s", err, out[max(0, len(out)-3000):])
	}
	if left := b.bootable(t); len(left) > 0 {
		t.Errorf("it could boot from %q", left)
	}
}
