package unmanaged_test

import (
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// hostChanges are the rows of TestChanges for the checks of listeners, of the API and of the host.
var hostChanges = []change{
	{"tls-plaintext-refused", "plaintext", both(plaintext, inListener("tls_disable = true")), control.Fail, "tls_disable = false"},
	{"tls-plaintext-refused", "plain address", configured("https://vault", "http://vault"), control.Fail, "sed -i"},
	{"tls-plaintext-refused", "plain cluster address, which servers read as https", configured("ui = true", "cluster_addr = \"http://vault.example.net:8201\""), control.Pass, ""},
	{"tls-plaintext-refused", "no response", denied("TLSListener"), control.Unknown, "permission denied"},
	{"tls-plaintext-refused", "only a socket", configured(`listener "tcp" {`, "listener \"unix\" {"), control.NotApplicable, "no TCP listener"},

	{"tls-certificate-valid", "no names", func(m *machine) { m.listener.Certificate.DNSNames = nil }, control.Fail, "openssl req -new -key /opt/vault/tls/tls.key"},
	{"tls-certificate-valid", "expired", func(m *machine) { m.listener.Certificate.NotAfter = m.listener.Checked.Add(-time.Hour) }, control.Fail, "to 2026-12-20"},
	{"tls-certificate-valid", "not valid yet", func(m *machine) { m.listener.Certificate.NotBefore = m.listener.Checked.Add(time.Hour) }, control.Fail, "from 2026-12-20"},
	{"tls-certificate-valid", "no handshake", func(m *machine) { m.listener.Certificate = nil }, control.Fail, "refuses every client"},
	{"tls-certificate-valid", "no response", denied("TLSListener"), control.Unknown, "permission denied"},

	{"tls-headers-strict", "not set", func(m *machine) { m.listener.Health.HSTS = "" }, control.Fail, "custom_response_headers {"},
	{"tls-headers-strict", "no web interface", both(configured("ui = true", ""), func(m *machine) { m.listener.Health.HSTS = "" }), control.NotApplicable, "is off"},
	{"tls-headers-strict", "client certificates, set in the file", both(func(m *machine) { m.listener.Health = host.Health{} },
		configured(`"0.0.0.0:8200"`, "\"0.0.0.0:8200\"\ncustom_response_headers { \"default\" = { \"Strict-Transport-Security\" = [\"max-age=1\"] } }")), control.Pass, "set by the configuration"},
	{"tls-headers-strict", "no response", denied("TLSListener"), control.Unknown, "permission denied"},

	{"tls-versions-new", "TLS 1.0", func(m *machine) { m.listener.Versions[0].Accepted = true }, control.Fail, `tls_min_version = "tls12"`},
	{"tls-versions-new", "weak suite", func(m *machine) { m.listener.WeakSuite = "TLS_RSA_WITH_AES_128_CBC_SHA" }, control.Fail, "remove tls_cipher_suites"},
	{"tls-versions-new", "weak key", func(m *machine) { m.listener.Certificate.KeyType, m.listener.Certificate.KeyBits = "RSA", 1024 }, control.Fail, "another key"},
	{"tls-versions-new", "no handshake", func(m *machine) { m.listener.Versions = nil }, control.Fail, "refuses every client"},
	{"tls-versions-new", "no response", denied("TLSListener"), control.Unknown, "permission denied"},

	{"memory-swap-off", "partition", withSwap("/dev/sda5", "partition"), control.Fail, "swapoff /dev/sda5\nsystemctl mask"},
	{"memory-swap-off", "partition in fstab", both(withSwap("/dev/sda5", "partition"), func(m *machine) { m.File("/etc/fstab", "UUID=1 none swap sw 0 0\n") }), control.Fail, "/etc/fstab\nsystemctl daemon-reload"},
	{"memory-swap-off", "no server", both(withSwap("/swapfile", "file"), noServer), control.Fail, "swapoff /swapfile"},
	{"memory-swap-off", "zram", withSwap("/dev/zram0", "partition"), control.Pass, "stays in memory"},
	{"memory-swap-off", "zram that writes to a disk", both(withSwap("/dev/zram0", "partition"), func(m *machine) { m.File("/sys/block/zram0/backing_dev", "/dev/sda6\n") }), control.Fail, "zram0"},
	{"memory-swap-off", "encrypted", both(withSwap("/dev/dm-1", "partition"), func(m *machine) { m.File("/sys/class/block/dm-1/dm/uuid", "CRYPT-PLAIN-swap\n") }), control.Pass, "is encrypted"},
	{"memory-swap-off", "logical volume in an encrypted partition", both(withSwap("/dev/dm-2", "partition"), func(m *machine) {
		m.File("/sys/class/block/dm-2/dm/uuid", "LVM-x\n").Directory("/sys/class/block/dm-2/slaves/dm-0", 0o755).File("/sys/class/block/dm-0/dm/uuid", "CRYPT-LUKS2-x\n")
	}), control.Pass, "is encrypted"},
	{"memory-swap-off", "file on an encrypted disk", both(withSwap("/swapfile", "file"), func(m *machine) {
		m.SetMounts(host.Mount{Point: "/", Source: "/dev/mapper/root"}).Symlink("/dev/mapper/root", "../dm-0").File("/sys/class/block/dm-0/dm/uuid", "CRYPT-LUKS2-x\n")
	}), control.Pass, "is encrypted"},
	{"memory-swap-off", "locked memory", both(withSwap("/dev/sda5", "partition"), func(m *machine) { m.process.VmLckKB = 1 << 20 }), control.Pass, "locked"},
	{"memory-swap-off", "MemorySwapMax=0", both(withSwap("/dev/sda5", "partition"), func(m *machine) { m.File("/sys/fs/cgroup"+group+"/memory.swap.max", "0\n") }), control.Pass, "memory.swap.max"},
	{"memory-swap-off", "denied", denied("Swaps"), control.Unknown, "permission denied"},

	{"memory-core-dumps-off", "no limit", coreLimit("core"), control.Fail, "[Service]\nLimitCORE=0' > /etc/systemd/system/vault.service.d/memory-core-dumps-off.conf\nsystemctl daemon-reload\nprlimit --core=0"},
	{"memory-core-dumps-off", "not dumpable", both(coreLimit("core"), func(m *machine) { m.process.Dumpable = false }), control.Pass, "not dumpable"},
	{"memory-core-dumps-off", "dumpable for root", both(coreLimit("core"), func(m *machine) { m.process.Dumpable = false; m.File("/proc/sys/fs/suid_dumpable", "2\n") }), control.Fail, "LimitCORE=0"},
	{"memory-core-dumps-off", "core_pattern |/bin/false", coreLimit("|/bin/false"), control.Pass, "/bin/false"},
	{"memory-core-dumps-off", "systemd-coredump", coreLimit("|/usr/lib/systemd/systemd-coredump %P %u"), control.Fail, "written by systemd-coredump"},
	{"memory-core-dumps-off", "systemd-coredump and LimitCORE=0", func(m *machine) { m.File("/proc/sys/kernel/core_pattern", "|/usr/lib/systemd/systemd-coredump %P") }, control.Pass, "limit 0"},
	{"memory-core-dumps-off", "systemd-coredump that keeps nothing", both(coreLimit("|/usr/lib/systemd/systemd-coredump %P"), func(m *machine) {
		m.File("/etc/systemd/coredump.conf", "[Coredump]\n#Storage=external\nStorage=none\n").File("/etc/systemd/coredump.conf.d/size.conf", "[Coredump]\nProcessSizeMax=0\n")
	}), control.Pass, "systemd-coredump"},
	{"memory-core-dumps-off", "systemd-coredump with a temporary file", both(coreLimit("|/usr/lib/systemd/systemd-coredump %P"), func(m *machine) {
		m.File("/etc/systemd/coredump.conf", "[Coredump]\nStorage=none\n")
	}), control.Fail, "systemd-coredump"},
	{"memory-core-dumps-off", "apport", func(m *machine) {
		m.File("/proc/sys/kernel/core_pattern", "|/usr/share/apport/apport -p%p").SetUnit(host.Unit{Name: "apport.service", ActiveState: "active"})
	}, control.Fail, "systemctl disable --now apport.service"},
	{"memory-core-dumps-off", "GOTRACEBACK", func(m *machine) { m.process.Variables = map[string]string{"GOTRACEBACK": "crash"} }, control.Fail, "remove GOTRACEBACK"},
	{"memory-core-dumps-off", "GOTRACEBACK without its value", func(m *machine) { m.process.Environment = []string{"GOTRACEBACK"} }, control.Unknown, "not in the recording"},
	{"memory-core-dumps-off", "denied", deniedFile("/proc/sys/kernel/core_pattern"), control.Unknown, "permission denied"},

	{"memory-crash-kernel-absent", "kdump", func(m *machine) {
		m.File("/sys/kernel/kexec_crash_loaded", "1\n").SetUnit(host.Unit{Name: "kdump-tools.service", ActiveState: "active"})
	}, control.Fail, "systemctl disable --now kdump-tools.service"},
	{"memory-crash-kernel-absent", "kernel without kexec", func(m *machine) { m.Remove("/sys/kernel/kexec_crash_loaded") }, control.Pass, "not supported"},
	{"memory-crash-kernel-absent", "denied", deniedFile("/sys/kernel/kexec_crash_loaded"), control.Unknown, "permission denied"},

	{"tenancy-units-known", "Docker without containers", withProcess(host.ProcessSummary{PID: 5, Name: "dockerd", ControlGroup: "/system.slice/docker.service"}), control.Pass, ""},
	{"tenancy-units-known", "a job that runs hostcheck", withProcess(host.ProcessSummary{PID: 5, Parent: 1, Name: "hostcheck", ControlGroup: "/system.slice/nightly-audit.service"}), control.Pass, ""},
	{"tenancy-units-known", "left behind in the session that runs hostcheck", func(m *machine) {
		withProcess(host.ProcessSummary{PID: 5, Parent: 4, Name: "hostcheck", ControlGroup: "/user.slice/user-0.slice/session-3.scope"})(m)
		withProcess(host.ProcessSummary{PID: 6, Parent: 1, Name: "python3", ControlGroup: "/user.slice/user-0.slice/session-3.scope"})(m)
	}, control.Fail, "python3 (process 6) of no service"},
	{"tenancy-units-known", "web server", withProcess(host.ProcessSummary{PID: 5, Parent: 1, Name: "nginx", ControlGroup: "/system.slice/nginx.service"}), control.Fail, "systemctl disable --now nginx.service"},
	{"tenancy-units-known", "started by hand", withProcess(host.ProcessSummary{PID: 5, Parent: 1, Name: "python3", ControlGroup: "/user.slice/user-0.slice/session-3.scope"}), control.Fail, "python3 (process 5) of no service"},
	{"tenancy-units-known", "service of a user", withProcess(host.ProcessSummary{PID: 5, Name: "jupyter", ControlGroup: "/user.slice/user-1000.slice/user@1000.service/app.slice/jupyter.service"}), control.Fail, "jupyter.service"},
	{"tenancy-units-known", "container", withProcess(host.ProcessSummary{PID: 5, Name: "redis", ControlGroup: "/system.slice/docker-0a1b.scope"}), control.Fail, "redis (process 5) in a docker container"},
	{"tenancy-units-known", "login shell", withProcess(host.ProcessSummary{PID: 5, Parent: 4, Name: "bash", ControlGroup: "/user.slice/user-0.slice/session-3.scope"}), control.Pass, ""},
	{"tenancy-units-known", "Vault Agent", withProcess(host.ProcessSummary{PID: 5, Parent: 1, Name: "vault", ControlGroup: "/system.slice/vault-agent.service"}), control.Pass, ""},
	{"tenancy-units-known", "denied", denied("Processes"), control.Unknown, "permission denied"},

	{"network-default-deny", "no rules", func(m *machine) { m.firewall = "stock" }, control.Fail, "tcp dport { 8200, 8201 } accept"},
	{"network-default-deny", "fix keeps SSH on its port", both(withSSH("Port 2222\nPort 22\n"), func(m *machine) {
		m.firewall = "stock"
		m.SetListeners(host.Listener{Protocol: "tcp", Address: "0.0.0.0", Port: 2222}, host.Listener{Protocol: "tcp", Address: "::", Port: 9100, UID: 5})
	}), control.Fail, "in use: 9100\n"},
	{"network-default-deny", "fix keeps a port that ssh.socket opens", both(withSSH(""), withSocket("ssh", "2022", "/usr/sbin/sshd"), func(m *machine) {
		m.firewall = "stock"
		m.SetListeners(host.Listener{Protocol: "tcp", Address: "0.0.0.0", Port: 2022})
	}), control.Fail, "{ 22, 2022, 8200, 8201 }"},
	{"network-default-deny", "fix with ufw", func(m *machine) { m.firewall = "stock"; m.Special("/usr/sbin/ufw", 0o755) }, control.Fail, "# ufw does not show this table"},
	{"network-default-deny", "fix with firewalld", func(m *machine) { m.firewall = "stock"; m.Special("/usr/bin/firewall-offline-cmd", 0o755) }, control.Fail, "# firewalld does not show this table"},
	{"network-default-deny", "no rules in a cloud", func(m *machine) { m.firewall = "stock"; m.File("/sys/class/dmi/id/sys_vendor", "Amazon EC2\n") }, control.Unknown, "a firewall of AWS may deny it"},
	{"network-default-deny", "iptables-legacy", func(m *machine) { m.firewall = "stock"; m.File("/proc/1/net/ip_tables_names", "filter\n") }, control.Unknown, "iptables-legacy (filter)"},
	{"network-default-deny", "ufw", func(m *machine) { m.firewall = "ufw" }, control.Pass, ""},
	{"network-default-deny", "firewalld", func(m *machine) { m.firewall = "firewalld" }, control.Pass, ""},
	{"network-default-deny", "iptables", func(m *machine) { m.firewall = "iptables" }, control.Pass, ""},
	{"network-default-deny", "nftables", func(m *machine) { m.firewall = "nftables" }, control.Pass, ""},
	{"network-default-deny", "docker", func(m *machine) { m.firewall = "docker" }, control.Fail, "accepted by"},
	{"network-default-deny", "denied", denied("Ruleset"), control.Unknown, "permission denied"},

	{"firewall-outbound", "fix with ufw", func(m *machine) { m.firewall = "ufw"; m.Special("/usr/sbin/ufw", 0o755) }, control.Fail,
		"tcp dport { 53, 80, 443, 8200, 8201 } accept"},
	{"firewall-outbound", "ufw", func(m *machine) { m.firewall = "ufw" }, control.Fail, "# complete the file, then load it:\n# nft -f /etc/vault-output.nft\n"},
	{"firewall-outbound", "fix keeps SSH", both(withSSH(""), func(m *machine) { m.firewall = "stock" }), control.Fail, "tcp flags & (syn | ack) != syn accept"},
	{"firewall-outbound", "iptables", func(m *machine) { m.firewall = "iptables" }, control.Pass, ""},
	{"firewall-outbound", "denied", denied("Ruleset"), control.Unknown, "permission denied"},

	{"api-root-tokens-none", "one", func(m *machine) { m.api = nil; m.SetTokens(host.Tokens{Count: 3, Roots: []string{"root"}}) }, control.Fail, "vault token revoke"},
	{"api-root-tokens-none", "none", func(m *machine) { m.api = nil; m.SetTokens(host.Tokens{Count: 3}) }, control.Pass, ""},
	{"api-root-tokens-none", "no token", func(*machine) {}, control.Pending, "--preserve-env=VAULT_TOKEN"},
	{"api-root-tokens-none", "denied", func(m *machine) { m.api = errDenied }, control.Unknown, "permission denied"},

	{"api-user-lockout-effective", "off", configured("ui = true", "user_lockout \"all\" {\n disable_lockout = \"true\"\n}"), control.Fail, "remove user_lockout.all.disable_lockout"},
	{"api-user-lockout-effective", "off by the environment", func(m *machine) { m.process.Variables = map[string]string{"VAULT_DISABLE_USER_LOCKOUT": "true"} }, control.Fail, "remove VAULT_DISABLE_USER_LOCKOUT"},
	{"api-user-lockout-effective", "configuration denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"api-audit-devices-two", "none", withDevices(), control.Fail, "install -d -o vault -g vault -m 700 /var/log/vault\nvault audit enable file file_path=/var/log/vault/audit.log"},
	{"api-audit-devices-two", "raw", withDevices(host.AuditDevice{Path: "a/", Type: "file", Options: map[string]string{"log_raw": "true"}}, host.AuditDevice{Path: "b/", Type: "file"}), control.Fail, "without log_raw"},
	{"api-audit-devices-two", "denied", func(m *machine) { m.api = errDenied }, control.Unknown, "permission denied"},

	{"server-supported", "old", onlyVersion("1.18.3"), control.Fail, "since 1.19 was released"},
	{"server-supported", "unclear", onlyVersion("1.20.16+ent"), control.Unknown, "ask the vendor"},
	{"server-supported", "client certificates, Debian's package", both(onlyVersion(""), func(m *machine) {
		m.File("/var/lib/dpkg/status", "Package: a\nVersion: 1\n\nPackage: vault\nStatus: install ok installed\nVersion: 2.2.0-1\n\n")
	}), control.Pass, "2.2.0-1"},
	{"server-supported", "client certificates", onlyVersion(""), control.Unknown, "compare /usr/bin/vault version"},

	{"clock-synchronised", "no service", func(m *machine) { m.SetClock(host.Clock{}) }, control.Fail, "apt-get install -y chrony"},
	{"clock-synchronised", "service that is off", func(m *machine) {
		m.SetClock(host.Clock{}).SetUnit(host.Unit{Name: "systemd-timesyncd.service", ActiveState: "inactive"})
	}, control.Fail, "systemctl enable --now systemd-timesyncd.service"},
	{"clock-synchronised", "service without servers", func(m *machine) {
		m.SetClock(host.Clock{}).SetUnit(host.Unit{Name: "chrony.service", ActiveState: "active"})
	}, control.Fail, "reaches its time servers"},
	{"clock-synchronised", "RHEL", func(m *machine) { m.SetClock(host.Clock{}).Remove("/usr/bin/apt-get").Special("/usr/bin/dnf", 0o755) }, control.Fail, "dnf install -y chrony\nsystemctl enable --now chronyd"},
	{"clock-synchronised", "denied", denied("Clock"), control.Unknown, "permission denied"},

	{"ssh-absent", "daemon", withSSH(""), control.Fail, "systemctl disable --now ssh.service"},
	{"ssh-absent", "socket", withSocket("sshd", "22", "/usr/sbin/sshd"), control.Fail, "disable --now sshd.socket"},
	{"ssh-absent", "denied", denied("Processes"), control.Unknown, "permission denied"},

	{"ssh-hardened", "defaults", withSSH("# PasswordAuthentication no\n"), control.Fail, "# when admin can log in with a key:\n# sed -i"},
	{"ssh-hardened", "defaults, with keys", both(withSSH("UsePAM yes\n"), adminHasKey), control.Fail, "\nsed -i --follow-symlinks '1i PasswordAuthentication no'"},
	{"ssh-hardened", "hardened", withSSH(goodSSH), control.Pass, ""},
	{"ssh-hardened", "hardened in a file that is included", both(withSSH("Include /etc/ssh/sshd_config.d/*.conf\nPasswordAuthentication yes\n"), func(m *machine) { m.File("/etc/ssh/sshd_config.d/a.conf", goodSSH) }), control.Pass, ""},
	{"ssh-hardened", "weakened by a file that is included", both(withSSH("Include sshd_config.d/*.conf\n"+goodSSH), func(m *machine) { m.File("/etc/ssh/sshd_config.d/50-cloud-init.conf", "PasswordAuthentication yes\n") }), control.Fail, "got yes"},
	{"ssh-hardened", "harmless Match block", withSSH(goodSSH + "Match Group sftp\n ForceCommand internal-sftp\n PasswordAuthentication no\n"), control.Pass, ""},
	{"ssh-hardened", "weak Match block", withSSH(goodSSH + "Match User backup\n PasswordAuthentication yes\n"), control.Fail, "remove PasswordAuthentication from the Match blocks"},
	{"ssh-hardened", "key and one-time password", withSSH("PermitRootLogin no\nPasswordAuthentication no\nChallengeResponseAuthentication yes\nAuthenticationMethods publickey,keyboard-interactive\n"), control.Pass, "after a key"},
	{"ssh-hardened", "denied", both(withSSH(""), deniedFile("/etc/ssh/sshd_config")), control.Unknown, "permission denied"},
}
