package existing_test

import (
	"io/fs"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// serverChanges are the rows of TestChanges for the checks of the server's process and files.
var serverChanges = []change{
	{"server-found", "none", noServer, control.Fail, "no Vault or OpenBao server runs on this host, and no unit starts one: install and start it, then check again"},
	{"server-found", "stopped", stoppedServer, control.Unknown, "systemctl start vault.service"},
	{"server-found", "dev mode", func(m *machine) { m.process.Arguments = []string{"vault", "server", "-dev"} }, control.Fail, "-config=FILE instead of -dev"},
	{"server-found", "/proc denied", denied("Processes"), control.Unknown, "permission denied"},
	{"server-found", "server denied", denied("Process"), control.Unknown, "process 700 (vault): permission denied"},
	{"server-found", "started by another account than root", withoutRoot, control.Unknown, "needs root: sudo hostcheck verify"},
	{"server-found", "root that may not", both(withoutRoot, func(m *machine) { m.File("/proc/self/status", "Uid:\t0\t0\t0\t0\n") }), control.Unknown, "permission denied"},
	{"server-found", "server has just ended", func(m *machine) { m.FailFact("Process", fs.ErrNotExist) }, control.Fail, "no Vault or OpenBao server runs"},

	{"server-unprivileged", "root", asRoot, control.Fail, "User=vault\nGroup=vault"},
	{"server-unprivileged", "root keeps access to its files", asRoot, control.Fail, "chown -R vault:vault /opt/vault/data\nchgrp vault /etc/vault.d/vault.hcl /opt/vault/tls/tls.key /etc/vault.d && chmod g+rX"},
	{"server-unprivileged", "CAP_SYS_ADMIN", func(m *machine) { m.process.CapPermitted = 1 << 21 }, control.Fail, "CapabilityBoundingSet=\n"},
	{"server-unprivileged", "shared account", withProcess(host.ProcessSummary{PID: 5, Name: "nginx", UID: 998, ControlGroup: "/system.slice/nginx.service"}), control.Fail, "nginx (process 5)"},
	{"server-unprivileged", "stopped", stoppedServer, control.Pending, "needs a running server"},
	{"server-unprivileged", "/proc denied", denied("Processes"), control.Unknown, "permission denied"},

	{"server-files-protected", "owns the configuration, as in the vendors' packages", func(m *machine) { m.Chown("/etc/vault.d", 998, 998) }, control.Fail,
		"chown root:vault /etc/vault.d && chmod g=rX,o-w /etc/vault.d"},
	{"server-files-protected", "owns the environment file", both(withEnvironmentFile(""), func(m *machine) { m.Chown("/etc/vault.d.env", 998, 998) }), control.Fail, "chown root:vault /etc/vault.d.env"},
	{"server-files-protected", "configuration among the data", func(m *machine) {
		m.File("/opt/vault/data/vault.hcl", hardenedConfig)
		m.process.Arguments[2] = "-config=/opt/vault/data/vault.hcl"
	}, control.Fail, "# move the files out of /opt/vault/data"},
	{"server-files-protected", "link to a writable file", func(m *machine) {
		m.File("/srv/vault", "").Chown("/srv/vault", 998, 998).Symlink("/usr/bin/vault", "../../srv/vault")
	}, control.Fail, "vault can write to /srv/vault"},
	{"server-files-protected", "root", asRoot, control.Fail, "see server-unprivileged"},
	{"server-files-protected", "program denied", deniedFile("/usr/bin/vault"), control.Unknown, "permission denied"},

	{"logs-managed", "a node's own service", both(func(m *machine) { m.File("/etc/rsyslog.conf", "") }, withProcess(host.ProcessSummary{PID: 5, Name: "systemd-journal", ControlGroup: "/system.slice/strongroom-ship.service"})), control.Pass, ""},
	{"logs-managed", "nothing sends them", func(m *machine) { m.File("/etc/rsyslog.conf", "#*.* @@logs:514\n*.* /var/log/syslog\n") }, control.Fail, "omfwd"},
	{"logs-managed", "not rotated", keepsLog("/var/log/vault/audit.log"), control.Fail, "'\"/var/log/vault/audit.log\" {\n"},
	{"logs-managed", "rotated", both(keepsLog("/var/log/vault/audit.log"), func(m *machine) { m.File("/etc/logrotate.d/vault", "/var/log/vault/*.log {\n daily\n}\n") }), control.Pass, ""},
	{"logs-managed", "rotated in a comment", both(keepsLog("/var/log/vault/audit.log"), func(m *machine) { m.File("/etc/logrotate.d/vault", "# /var/log/vault/*.log {\n") }), control.Fail, "in no file"},
	{"logs-managed", "rotated by the server", both(keepsLog("/var/log/vault/server-1.log"), configured("ui = true", "log_file = \"/var/log/vault/server.log\"")), control.Pass, ""},
	{"logs-managed", "denied", denied("Processes"), control.Unknown, "permission denied"},

	{"updates-active", "replaced program", func(m *machine) { m.SetExecutable(pid, host.Executable{Path: "/usr/bin/vault", Deleted: true}, "") }, control.Fail, "systemctl restart vault.service"},
	{"updates-active", "new kernel", func(m *machine) { m.File("/run/reboot-required", "") }, control.Fail, "# reboot"},
	{"updates-active", "denied", denied("Executable"), control.Unknown, "permission denied"},

	{"storage-closed", "open, as in the vendors' packages", func(m *machine) { m.Chmod("/opt/vault/data", 0o755) }, control.Fail, "chmod o= /opt/vault/data"},
	{"storage-closed", "in a closed directory", func(m *machine) { m.Chmod("/opt/vault/data", 0o755).Chmod("/opt/vault", 0o750) }, control.Pass, "/opt/vault has mode 0750"},
	{"storage-closed", "in memory", configured(`storage "raft"`, `storage "inmem"`), control.Fail, "lost at each restart"},
	{"storage-closed", "elsewhere", configured(`storage "raft"`, `storage "consul"`), control.NotApplicable, "restrict the access there"},
	{"storage-closed", "denied", deniedFile("/opt/vault/data"), control.Unknown, "permission denied"},

	{"plugins-protected", "writable", both(configured("ui = true", `plugin_directory = "/opt/plugins"`), func(m *machine) { m.File("/opt/plugins/a", "").Chown("/opt/plugins/a", 998, 998) }), control.Fail,
		"chown root:vault /opt/plugins/a && chmod g=rX,o-w /opt/plugins/a"},
	{"plugins-protected", "closed", both(configured("ui = true", `plugin_directory = "/opt/plugins"`), func(m *machine) { m.File("/opt/plugins/a", "") }), control.Pass, ""},
	{"plugins-protected", "denied", both(configured("ui = true", `plugin_directory = "/opt/plugins"`), deniedFile("/opt/plugins")), control.Unknown, "permission denied"},

	{"secret-files-closed", "readable key", func(m *machine) { m.Chmod("/opt/vault/tls/tls.key", 0o644) }, control.Fail, "chmod o= /opt/vault/tls/tls.key"},
	{"secret-files-closed", "readable environment file", withEnvironmentFile("VAULT_TOKEN=x\n"), control.Fail, "chmod o= /etc/vault.d.env"},
	{"secret-files-closed", "empty environment file, as in the vendors' packages", withEnvironmentFile(""), control.Pass, ""},
	{"secret-files-closed", "none", func(m *machine) { m.config = `storage "inmem" {}` }, control.Pass, "no files with keys"},
	{"secret-files-closed", "denied", deniedFile("/opt/vault/tls"), control.Unknown, "permission denied"},

	{"server-sandboxed", "two settings are missing", both(unset("PrivateTmp"), unset("NoNewPrivileges")), control.Fail, "[Service]\nPrivateTmp=yes\nNoNewPrivileges=yes' > "},
	{"server-sandboxed", "fix keeps locked memory", both(unset("NoNewPrivileges"), func(m *machine) { m.process.VmLckKB = 1 << 20 }), control.Fail, "AmbientCapabilities=CAP_IPC_LOCK\nNoNewPrivileges=yes"},
	{"server-sandboxed", "fix keeps files in /home", both(unset("ProtectHome"), configured("/opt/vault/data", "/home/vault/data")), control.Fail, "does not need /home/vault/data"},
	{"server-sandboxed", "no unit", func(m *machine) { m.process.ControlGroup = "/user.slice/user-0.slice/session-1.scope"; m.unit = nil }, control.Fail, "start the server by a systemd service"},
	{"server-sandboxed", "denied", denied("Unit"), control.Unknown, "permission denied"},

	{"server-confined", "unconfined", func(m *machine) { m.File("/proc/700/attr/current", "unconfined\n") }, control.Fail, "profile vault /usr/bin/vault flags=(complain) {"},
	{"server-confined", "no apparmor_parser", func(m *machine) { m.File("/proc/700/attr/current", "unconfined\n") }, control.Fail, "apt-get install -y apparmor"},
	{"server-confined", "complain mode", func(m *machine) { m.File("/proc/700/attr/current", "vault (complain)\n") }, control.Fail, "vault (complain)"},
	{"server-confined", "SELinux domain", withSELinux("1", "system_u:system_r:vault_t:s0\x00"), control.Pass, ""},
	{"server-confined", "SELinux, unconfined", withSELinux("1", "system_u:system_r:unconfined_service_t:s0\x00"), control.Fail, "install a policy module"},
	{"server-confined", "SELinux, permissive", withSELinux("0", "system_u:system_r:vault_t:s0\x00"), control.Fail, "setenforce 1"},
	{"server-confined", "neither", func(m *machine) { m.File("/sys/kernel/security/lsm", "capability") }, control.Fail, "neither is active"},
	{"server-confined", "denied", deniedFile("/proc/700/attr/current"), control.Unknown, "permission denied"},

	{"server-files-limit", "1024", openFiles(1024), control.Fail, "LimitNOFILE=65536"},
	{"server-files-limit", "unlimited", openFiles(host.NoLimit), control.Fail, "got unlimited"},
	{"server-files-limit", "not in /proc", func(m *machine) { delete(m.process.Limits, "Max open files") }, control.Unknown, "no such limit"},

	{"memory-locking-decided", "not set, not locked", configured("disable_mlock = true\n", ""), control.Fail, "|| echo 'disable_mlock = true' >> /etc/vault.d/vault.hcl"},
	{"memory-locking-decided", "not set, but locked", both(configured("disable_mlock = true\n", ""), func(m *machine) { m.process.VmLckKB = 1 << 20 }), control.Pass, "is locked"},
	{"memory-locking-decided", "other storage, not locked", both(configured("disable_mlock = true\n", ""), configured(`storage "raft"`, `storage "file"`)), control.Fail, "LimitMEMLOCK=infinity"},
	{"memory-locking-decided", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"storage-own-partition", "on the root partition", func(m *machine) { m.SetMounts(host.Mount{Point: "/", Source: "/dev/vda1"}) }, control.Fail, "on /dev/vda1, mounted on /"},
	{"storage-own-partition", "denied", denied("Mounts"), control.Unknown, "permission denied"},
}
