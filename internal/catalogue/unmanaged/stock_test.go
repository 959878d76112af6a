package unmanaged_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// stock is a host of Debian with Vault as HashiCorp's package installs it, started and reachable by SSH.
func stock() *machine {
	m := hardened()
	m.config = `ui = true

storage "file" {
  path = "/opt/vault/data"
}

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/opt/vault/tls/tls.crt"
  tls_key_file  = "/opt/vault/tls/tls.key"
}
`
	m.Chown("/etc/vault.d", 998, 998).Chmod("/etc/vault.d", 0o755).Chmod("/opt/vault/data", 0o755).File("/etc/vault.d/vault.env", "").Chown("/etc/vault.d/vault.env", 998, 998)
	m.unit["EnvironmentFiles"] = `[["/etc/vault.d/vault.env",false]]`
	m.process.CapPermitted, m.process.VmLckKB = 1<<14, m.process.VmSizeKB
	m.listener.Certificate.DNSNames, m.listener.Health.HSTS = nil, ""
	m.firewall = "stock"
	m.File("/proc/700/attr/current", "unconfined\n").File("/etc/rsyslog.conf", "").SetMounts(host.Mount{Point: "/", Source: "/dev/vda1"}).
		SetSwaps(host.Swap{Device: "/dev/vda5", Type: "partition"})
	withSSH("Include /etc/ssh/sshd_config.d/*.conf\nKbdInteractiveAuthentication no\nUsePAM yes\n")(m)
	return m
}

// stockOpenBao is a host of the RHEL family with OpenBao as its package installs it, and without a time service.
func stockOpenBao(t *testing.T) *machine {
	m := stockRHEL(t)
	openBao(m)
	m.SetNoUnit("chronyd.service").SetUnit(host.Unit{Name: "openbao.service", ActiveState: "active", Properties: map[string]string{
		"ProtectSystem": "full", "ProtectHome": "read-only", "PrivateTmp": "yes", "PrivateDevices": "yes", "NoNewPrivileges": "yes", "EnvironmentFiles": "[]",
	}}).
		File("/sys/fs/cgroup/system.slice/openbao.service/memory.swap.max", "0\n").
		Directory("/opt/openbao/data", 0o755).File("/opt/openbao/tls/tls.key", "").Chmod("/opt/openbao/tls/tls.key", 0o600).
		File("/usr/bin/bao", "").SetExecutable(pid, host.Executable{Path: "/usr/bin/bao", OnDisk: true}, "").SetClock(host.Clock{})
	m.process.CapPermitted = 0
	m.process.Limits["Max core file size"] = host.Limit{Soft: host.NoLimit, Hard: host.NoLimit}
	m.listener.Health.Version = "2.7.1"
	return m
}

func TestStock(t *testing.T) {
	for _, c := range []struct {
		name   string
		host   *machine
		fails  []string
		fixes  []string // parts of the fixes
		others []string // what other distributions and servers have
	}{
		{"Debian, Vault", stock(), []string{
			"api-audit-devices-two", "network-default-deny", "firewall-outbound", "logs-shipped", "vault-templates-strict", "ssh-absent", "vault-apparmor-confined",
			"vault-config-immutable", "ssh-hardened", "storage-closed", "data-partitions-own", "tls-certificate-valid", "tls-headers-strict",
		}, []string{"try-reload-or-restart ssh.service", "nft -f", "vault audit enable"}, []string{"dnf", "sshd.service", "firewall-offline-cmd", "bao "}},
		{"RHEL, OpenBao", stockOpenBao(t), []string{
			"api-audit-devices-two", "clock-synchronised", "memory-core-dumps-off", "firewall-outbound", "memory-crash-kernel-absent", "logs-shipped", "ssh-absent",
			"vault-apparmor-confined", "ssh-hardened", "storage-closed", "data-partitions-own", "tls-certificate-valid", "tls-headers-strict",
		}, []string{"try-reload-or-restart sshd.service", "dnf install -y chrony", "disable --now kdump.service"}, []string{"apt", " ssh.service", " /etc/nftables.conf", "vault audit"}},
		{"RHEL, Vault", stockRHEL(t), []string{
			"api-audit-devices-two", "firewall-outbound", "memory-crash-kernel-absent", "logs-shipped", "memory-lock-decided", "memory-swap-off", "vault-templates-strict",
			"ssh-absent", "vault-apparmor-confined", "vault-config-immutable", "ssh-hardened", "storage-closed", "data-partitions-own", "tls-certificate-valid", "tls-headers-strict",
		},
			[]string{"systemctl try-reload-or-restart sshd.service", "swapoff /dev/dm-1\nsed -i", "firewalld does not show"}, []string{"apt", " ssh.service", "firewall-offline-cmd", "ufw"}},
		{"Fedora, Vault", stockFedora(t), []string{
			"api-audit-devices-two", "firewall-outbound", "logs-shipped", "memory-lock-decided", "vault-templates-strict", "ssh-absent", "vault-apparmor-confined",
			"vault-config-immutable", "ssh-hardened", "storage-closed", "data-partitions-own", "tls-certificate-valid", "tls-headers-strict",
		}, nil, []string{"apt", "swapoff"}},
		{"Amazon Linux, Vault", stockAmazon(t), []string{
			"api-audit-devices-two", "logs-shipped", "vault-templates-strict", "ssh-absent", "vault-apparmor-confined", "vault-config-immutable", "ssh-hardened",
			"storage-closed", "data-partitions-own", "tls-certificate-valid", "tls-headers-strict",
		}, []string{"setenforce 1"}, []string{"apt", " ssh.service", " /etc/nftables.conf"}},
		{"Ubuntu, Vault", stockUbuntu(t), []string{
			"api-audit-devices-two", "memory-core-dumps-off", "network-default-deny", "firewall-outbound", "logs-shipped", "memory-lock-decided", "memory-swap-off",
			"vault-templates-strict", "ssh-absent", "vault-apparmor-confined", "vault-config-immutable", "ssh-hardened", "storage-closed", "data-partitions-own",
			"tls-certificate-valid", "tls-headers-strict",
		},
			[]string{"disable --now ssh.service ssh.socket", "disable --now apport.service", "tcp dport { 22, 8200, 8201 } accept", "swapoff /swap.img\nsed -i"}, []string{"dnf", "sshd.service", "ufw allow", "try-reload"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.host.api = nil // with a token
			h := c.host.host(t).SetAuditDevices().SetTokens(host.Tokens{}).SetAuthMethods()
			var fails []string
			fixes := ""
			for id, one := range controls(t) {
				all := verify(t, one, h)
				if control.Worst(all) == control.Fail {
					fails = append(fails, id)
				}
				for _, o := range all {
					fixes += o.Fix + "\n"
				}
			}
			slices.Sort(fails)
			slices.Sort(c.fails)
			if !slices.Equal(fails, c.fails) {
				t.Errorf("not met:\n%q\nwant\n%q", fails, c.fails)
			}
			for _, part := range c.fixes {
				if !strings.Contains(fixes, part) {
					t.Errorf("no fix with %q", part)
				}
			}
			for _, part := range c.others {
				if i := strings.Index(fixes, part); i >= 0 {
					t.Errorf("%q is not of this host: …%s…", part, fixes[max(0, i-40):min(len(fixes), i+60)])
				}
			}
		})
	}
}
