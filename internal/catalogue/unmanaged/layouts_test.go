package unmanaged_test

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Stock hosts of other distributions than Debian, with Vault from HashiCorp's package. Their services are the published facts of
// internal/catalogue/distribution; the rest is what these packages install: sshd_config with the files that it includes, the handler of core dumps, swap, the
// firewall and the security module.

// services are the processes of the services that start with a distribution.
func services(t *testing.T, distribution string) []host.ProcessSummary {
	t.Helper()
	text, err := os.ReadFile("../distribution/testdata/" + distribution + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	var facts struct {
		Packages map[string]struct{ Units []string }
	}
	if err := yaml.Unmarshal(text, &facts); err != nil {
		t.Fatal(err)
	}
	programs := map[string]string{"cronie": "crond", "openssh-server": "sshd"} // The others are named as their packages.
	var out []host.ProcessSummary
	for name, p := range facts.Packages {
		for _, unit := range p.Units {
			if strings.HasSuffix(unit, ".service") {
				out = append(out, host.ProcessSummary{PID: 1000 + len(out), Parent: 1, Name: cmp.Or(programs[name], name), ControlGroup: "/system.slice/" + unit})
			}
		}
	}
	if len(out) == 0 {
		t.Fatalf("%s: no services", distribution)
	}
	return out
}

// stockUbuntu is Ubuntu Server as its installer leaves it: systemd listens for SSH, crashes go to Apport, and ufw is installed but off.
func stockUbuntu(t *testing.T) *machine {
	m := stock()
	m.others = append(m.others[:len(m.others)-1], services(t, "ubuntu-noble")...) // without sshd, which starts with a connection
	for _, unit := range []string{"snapd", "unattended-upgrades", "multipathd", "ModemManager", "udisks2", "polkit", "networkd-dispatcher", "systemd-timesyncd"} {
		m.others = append(m.others, host.ProcessSummary{PID: 1000 + len(m.others), Parent: 1, Name: unit, ControlGroup: "/system.slice/" + unit + ".service"})
	}
	withSocket("ssh", "22", "/usr/sbin/sshd")(m)
	m.SetUnit(host.Unit{Name: "ssh.service", ActiveState: "inactive"}).
		File("/etc/ssh/sshd_config", "Include /etc/ssh/sshd_config.d/*.conf\nKbdInteractiveAuthentication no\nUsePAM yes\n").
		File("/etc/ssh/sshd_config.d/50-cloud-init.conf", "PasswordAuthentication yes\n").
		File("/home/admin/.ssh/authorized_keys", publicKey).
		Special("/usr/sbin/ufw", 0o755).Special("/usr/sbin/apparmor_parser", 0o755).
		File("/proc/sys/kernel/core_pattern", "|/usr/share/apport/apport -p%p -s%s -c%c -d%d -P%P -u%u -g%g -F%F -- %E\n").File("/proc/sys/fs/suid_dumpable", "2\n").
		SetUnit(host.Unit{Name: "apport.service", ActiveState: "active"}).
		SetSwaps(host.Swap{Device: "/swap.img", Type: "file"}).File("/etc/fstab", "/swap.img\tnone\tswap\tsw\t0\t0\n")
	m.process.VmLckKB = 0
	return m
}

// withRHEL changes a stock host of Debian to one of the RHEL family.
func withRHEL(m *machine) {
	m.Remove("/usr/bin/apt-get").Special("/usr/bin/dnf", 0o755).Directory("/etc/sysconfig", 0o755).
		SetNoUnit("ssh.service").SetUnit(host.Unit{Name: "sshd.service", ActiveState: "active"}).
		File("/etc/ssh/sshd_config", "Include /etc/ssh/sshd_config.d/*.conf\nAuthorizedKeysFile .ssh/authorized_keys\nSubsystem sftp /usr/libexec/openssh/sftp-server\n").
		File("/etc/ssh/sshd_config.d/50-redhat.conf", "Include /etc/crypto-policies/back-ends/opensshserver.config\nSyslogFacility AUTHPRIV\nChallengeResponseAuthentication no\nUsePAM yes\n").
		File("/usr/share/crypto-policies/DEFAULT/opensshserver.txt", "Ciphers aes256-gcm@openssh.com,chacha20-poly1305@openssh.com\nGSSAPIKeyExchange no\n").
		Symlink("/etc/crypto-policies/back-ends/opensshserver.config", "/usr/share/crypto-policies/DEFAULT/opensshserver.txt").
		File("/proc/sys/kernel/core_pattern", "|/usr/lib/systemd/systemd-coredump %P %u %g %s %t %c %h\n").File("/proc/sys/fs/suid_dumpable", "2\n")
	withSELinux("1", "system_u:system_r:unconfined_service_t:s0\x00")(m)
}

// stockRHEL is RHEL as its installer leaves it: firewalld, SELinux, kdump and swap on a logical volume.
func stockRHEL(t *testing.T) *machine {
	m := stock()
	withRHEL(m)
	m.others = append(m.others, services(t, "rhel-9")...)
	m.Special("/usr/bin/firewall-offline-cmd", 0o755).SetUnit(host.Unit{Name: "chronyd.service", ActiveState: "active"}).
		SetUnit(host.Unit{Name: "kdump.service", ActiveState: "active"}).File("/sys/kernel/kexec_crash_loaded", "1\n").
		SetSwaps(host.Swap{Device: "/dev/dm-1", Type: "partition"}).File("/sys/class/block/dm-1/dm/uuid", "LVM-x\n").
		File("/etc/fstab", "/dev/mapper/rhel-swap none swap defaults 0 0\n")
	m.firewall, m.process.VmLckKB = "firewalld", 0
	return m
}

// stockAmazon is Amazon Linux: no firewall but the cloud's, no swap, and SELinux that only logs.
func stockAmazon(t *testing.T) *machine {
	m := stock()
	withRHEL(m)
	m.others = append(m.others, services(t, "amazon-2023")...)
	m.SetSwaps().Remove("/usr/sbin/nft").File("/sys/class/dmi/id/sys_vendor", "Amazon EC2\n").File("/sys/fs/selinux/enforce", "0")
	return m
}

// stockFedora swaps to compressed memory.
func stockFedora(t *testing.T) *machine {
	m := stockRHEL(t)
	m.SetSwaps(host.Swap{Device: "/dev/zram0", Type: "partition"}).File("/sys/block/zram0/backing_dev", "none\n").
		File("/sys/kernel/kexec_crash_loaded", "0\n").SetNoUnit("kdump.service")
	return m
}
