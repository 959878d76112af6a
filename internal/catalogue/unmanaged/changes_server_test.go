package unmanaged_test

import (
	"io/fs"
	"time"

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

	{"vault-service-account", "root", asRoot, control.Fail, "User=vault\nGroup=vault"},
	{"vault-service-account", "root keeps access to its files", both(asRoot, func(m *machine) { m.Chown("/opt/vault/tls/tls.key", 0, 0) }), control.Fail,
		"\nchgrp vault /opt/vault/tls/tls.key && chmod g=r /opt/vault/tls/tls.key\nchown -R vault:vault /opt/vault/data\n"},
	{"vault-service-account", "root with a key in the group of other services", both(asRoot, inGroup("ssl-cert:x:110:postgres"), func(m *machine) {
		m.Chown("/opt/vault/tls/tls.key", 0, 110)
	}), control.Fail, "\nsetfacl -m u:vault:r /opt/vault/tls/tls.key"},
	{"vault-service-account", "root with its data among other files", both(asRoot, func(m *machine) { m.File("/opt/vault/data/notes", "") }), control.Fail,
		"# move what the server writes in /opt/vault/data"},
	{"vault-service-account", "root with its key in root's home", both(asRoot, configured("/opt/vault/tls/tls.key", "/root/tls.key"), func(m *machine) {
		m.File("/root/tls.key", "")
	}), control.Fail, "# move the server's files out of /root"},
	{"vault-service-account", "root with credentials of the cloud", both(asRoot, func(m *machine) { m.File("/root/.aws/config", "") }), control.Fail, "\n# User=vault"},
	{"vault-service-account", "in the group of Docker", both(inGroup("docker:x:997:vault"), func(m *machine) { m.process.Groups = []uint64{997} }), control.Fail, "group docker"},
	{"vault-service-account", "may use sudo", func(m *machine) {
		m.process.NoNewPrivs = false
		m.File("/etc/sudoers.d/ops", "admin, vault ALL = NOPASSWD: ALL\n")
	}, control.Fail, "a rule in /etc/sudoers.d/ops"},
	{"vault-service-account", "others may use sudo", func(m *machine) {
		m.process.NoNewPrivs = false
		m.File("/etc/sudoers", "#vault ALL=ALL\nDefaults env_keep = VAULT\nadmin ALL=(vault) ALL\nvault-admin ALL=ALL\n")
	}, control.Pass, ""},
	{"vault-service-account", "a person's account", func(m *machine) { m.process.UIDs = [4]uint64{1000, 1000, 1000, 1000} }, control.Fail, "got admin"},
	{"vault-service-account", "capabilities of the file", func(m *machine) {
		m.process.CapPermitted = 1<<21 | 1<<14
		m.SetFileCapability("/usr/bin/vault", "0100000200402000000000000000000000000000")
	}, control.Fail, "setcap cap_ipc_lock+ep /usr/bin/vault"},
	{"vault-service-account", "CAP_SYS_ADMIN", func(m *machine) { m.process.CapPermitted = 1 << 21 }, control.Fail, "CapabilityBoundingSet=\n"},
	{"vault-service-account", "shared account", withProcess(host.ProcessSummary{PID: 5, Name: "nginx", UID: 998, ControlGroup: "/system.slice/nginx.service"}), control.Fail, "nginx (process 5)"},
	{"vault-service-account", "a node rotates its audit log", withProcess(host.ProcessSummary{PID: 5, Name: "logrotate", UID: 998,
		ControlGroup: "/system.slice/strongroom-rotate.service"}), control.Pass, ""},
	{"vault-service-account", "a node reads its Raft data", withProcess(host.ProcessSummary{PID: 5, Name: "hostcheck", UID: 998,
		ControlGroup: `/system.slice/system-hostcheck\x2draft.slice/hostcheck-raft@0-71-0.service`}), control.Pass, ""},
	{"vault-service-account", "a user's unit with a node's name", withProcess(host.ProcessSummary{PID: 5, Name: "nc", UID: 998,
		ControlGroup: "/user.slice/user-998.slice/user@998.service/app.slice/hostcheck-audit.service"}), control.Fail, "nc (process 5)"},
	{"vault-service-account", "stopped", stoppedServer, control.Pending, "needs a running server"},
	{"vault-service-account", "/proc denied", denied("Processes"), control.Unknown, "permission denied"},

	{"vault-config-immutable", "owns the configuration, as in the vendors' packages", func(m *machine) { m.Chown("/etc/vault.d", 998, 998) }, control.Fail,
		"\nchown root /etc/vault.d\n"},
	{"vault-config-immutable", "keeps access to what it has owned", func(m *machine) { m.Chown("/etc/vault.d", 998, 0).Chmod("/etc/vault.d", 0o700) }, control.Fail,
		"chown root /etc/vault.d && chgrp vault /etc/vault.d && chmod g=rx /etc/vault.d"},
	{"vault-config-immutable", "a person owns the program", func(m *machine) { m.Chown("/usr/bin/vault", 1000, 1000) }, control.Fail, "write access for admin to /usr/bin/vault"},
	{"vault-config-immutable", "the program keeps its capabilities", func(m *machine) {
		m.Chown("/usr/bin/vault", 998, 998).SetFileCapability("/usr/bin/vault", "0100000200440000000000000000000000000000")
	}, control.Fail, "chown root /usr/bin/vault && setcap cap_net_bind_service,cap_ipc_lock+ep /usr/bin/vault"},
	{"vault-config-immutable", "owns a directory of the system", func(m *machine) { m.Chown("/usr/bin", 998, 998) }, control.Fail, "/usr/bin, which others use too"},
	{"vault-config-immutable", "owns the unit", func(m *machine) {
		m.File("/etc/systemd/system/vault.service", "").Chown("/etc/systemd/system/vault.service", 998, 998)
		m.unit["FragmentPath"] = "/etc/systemd/system/vault.service"
	}, control.Fail, "chown root /etc/systemd/system/vault.service"},
	{"vault-config-immutable", "owns a script of the unit", func(m *machine) {
		m.File("/opt/unseal.sh", "").Chown("/opt/unseal.sh", 998, 998)
		m.unit["ExecStartPost"] = `[["/bin/bash",["bash","-e","/opt/unseal.sh"],false]]`
	}, control.Fail, "chown root /opt/unseal.sh"},
	{"vault-config-immutable", "owns its certificate", func(m *machine) { m.Chown("/opt/vault/tls/tls.crt", 998, 998) }, control.Pass, ""},
	{"vault-config-immutable", "everybody can write the certificate", func(m *machine) { m.Chmod("/opt/vault/tls/tls.crt", 0o666) }, control.Fail, "chmod go-w /opt/vault/tls/tls.crt"},
	{"vault-config-immutable", "has to own its files", func(m *machine) {
		m.Chown("/etc/vault.d", 998, 998)
		m.process.Environment = []string{"VAULT_ENABLE_FILE_PERMISSIONS_CHECK"}
	}, control.Fail, "\n# chown root /etc/vault.d"},
	{"vault-config-immutable", "stopped", both(stoppedServer, func(m *machine) { m.unit["User"] = "vault"; m.Chown("/etc/vault.d", 998, 998) }), control.Fail, "chown root"},
	{"vault-config-immutable", "unknown seal", configured("ui = true", `seal "newkms" { file = "/etc/x" }`), control.Unknown, "newkms"},
	{"vault-config-immutable", "owns the environment file", both(withEnvironmentFile(""), func(m *machine) { m.Chown("/etc/vault.d.env", 998, 998) }), control.Fail, "chown root /etc/vault.d.env"},
	{"vault-config-immutable", "configuration among the data", func(m *machine) {
		m.File("/opt/vault/data/vault.hcl", hardenedConfig)
		m.process.Arguments[2] = "-config=/opt/vault/data/vault.hcl"
	}, control.Fail, "# move the files out of /opt/vault/data"},
	{"vault-config-immutable", "link to a writable file", func(m *machine) {
		m.File("/srv/vault", "").Chown("/srv/vault", 998, 998).Symlink("/usr/bin/vault", "../../srv/vault")
	}, control.Fail, "write access for vault to /srv/vault"},
	{"vault-config-immutable", "root", asRoot, control.Fail, "see vault-service-account"},
	{"vault-config-immutable", "program denied", deniedFile("/usr/bin/vault"), control.Unknown, "permission denied"},

	{"logs-shipped", "a node's own service", both(func(m *machine) { m.File("/etc/rsyslog.conf", "") }, withProcess(host.ProcessSummary{PID: 5, Name: "systemd-journal", ControlGroup: "/system.slice/strongroom-ship.service"})), control.Pass, ""},
	{"logs-shipped", "nothing sends them", func(m *machine) { m.File("/etc/rsyslog.conf", "#*.* @@logs:514\n*.* /var/log/syslog\n") }, control.Fail, "omfwd"},
	{"logs-shipped", "not rotated", keepsLog("/var/log/vault/audit.log"), control.Fail, "'\"/var/log/vault/audit.log\" {\n"},
	{"logs-shipped", "rotated", rotatedBy("vault", "/var/log/vault/*.log\n{\n postrotate\n  systemctl reload vault\n endscript\n}\n"), control.Pass, ""},
	{"logs-shipped", "rotated by copying", rotatedBy("vault", "/var/log/a \"/var/log/vault/audit.log\" {\n copytruncate\n}\n"), control.Pass, ""},
	{"logs-shipped", "renamed but not opened again", rotatedBy("vault", "/var/log/vault/*.log {\n daily\n}\n"), control.Fail, "goes on writing to the old file"},
	{"logs-shipped", "rule that logrotate does not read", rotatedBy("vault.dpkg-old", "/var/log/vault/*.log {\n copytruncate\n}\n"), control.Fail, "in no file"},
	{"logs-shipped", "named only in a script", rotatedBy("other", "/var/log/a {\n copytruncate\n postrotate\n /var/log/vault/audit.log\n endscript\n}\n"), control.Fail, "in no file"},
	{"logs-shipped", "behind a shell", both(keepsLog("/var/log/vault/audit.log"), func(m *machine) { m.unit["MainPID"] = "699" }), control.Fail, "pkill -HUP -f"},
	{"logs-shipped", "named like log_file", both(keepsLog("/var/log/vault/vault-audit.log"), configured("ui = true", `log_file = "/var/log/vault/vault.log"`)), control.Fail, "in no file"},
	{"logs-shipped", "sent to this host", rsyslog("*.* @127.0.0.1:514\nmodule(load=\"omrelp\")\n"), control.Fail, "no known program"},
	{"logs-shipped", "only mail is sent", rsyslog("mail.* @@logs:514\n"), control.Fail, "no known program"},
	{"logs-shipped", "sent by an action", rsyslog("*.* action(type=\"omfwd\"\n  target=\"logs.example.com\")\n"), control.Pass, ""},
	{"logs-shipped", "a program with a similar name", both(rsyslog(""), withProcess(host.ProcessSummary{PID: 5, Name: "vectorizer"})), control.Fail, "no known program"},
	{"logs-shipped", "an agent that reads no log", both(rsyslog(""), withProcess(host.ProcessSummary{PID: 5, Name: "telegraf"})), control.Unknown, "reads neither"},
	{"logs-shipped", "an agent that reads the journal", both(rsyslog(""), withProcess(host.ProcessSummary{PID: 5, Name: "promtail"}), func(m *machine) {
		m.Symlink("/proc/5/fd/7", "/var/log/journal/0a/system.journal")
	}), control.Pass, "promtail"},
	{"logs-shipped", "Google's agent", both(rsyslog(""), runs(5, 1, "ruby", 0, "/system.slice/google-fluentd.service"), func(m *machine) {
		m.Symlink("/proc/5/fd/7", "/var/log/syslog")
	}), control.Pass, "ruby"},
	{"logs-shipped", "Azure's agent", both(rsyslog(""), runs(5, 1, "mdsd", 0, "/system.slice/azuremonitoragent.service")), control.Unknown, "mdsd runs"},
	{"logs-shipped", "a long name without a service", both(rsyslog(""), runs(5, 1, "amazon-cloudwat", 0, "/")), control.Unknown, "reads neither"},
	{"logs-shipped", "an agent for metrics", both(rsyslog(""), runs(5, 1, "stackdriver-col", 0, "/system.slice/stackdriver-agent.service")), control.Fail, "no known program"},
	{"logs-shipped", "rotated in a comment", both(keepsLog("/var/log/vault/audit.log"), func(m *machine) { m.File("/etc/logrotate.d/vault", "# /var/log/vault/*.log {\n") }), control.Fail, "in no file"},
	{"logs-shipped", "rotated by the server", both(keepsLog("/var/log/vault/server-1.log"), configured("ui = true", "log_file = \"/var/log/vault/server.log\"")), control.Pass, ""},
	{"logs-shipped", "denied", denied("Processes"), control.Unknown, "permission denied"},

	{"updates-active", "replaced program", func(m *machine) { m.SetExecutable(pid, host.Executable{Path: "/usr/bin/vault", Deleted: true}, "") }, control.Fail, "systemctl restart vault.service"},
	{"updates-active", "link to a newer program", func(m *machine) {
		m.File("/opt/vault-2.1.0", "").File("/opt/vault-2.2.0", "").Symlink("/usr/bin/vault", "/opt/vault-2.2.0").
			SetExecutable(pid, host.Executable{Path: "/opt/vault-2.1.0", OnDisk: true}, "")
	}, control.Fail, "/usr/bin/vault now leads to /opt/vault-2.2.0"},
	{"updates-active", "unit with a newer program", func(m *machine) {
		m.unit["ExecStart"] = `[["/opt/2.2/vault",["vault","server"],false]]`
		m.File("/opt/2.2/vault", "")
	}, control.Fail, "/opt/2.2/vault"},
	{"updates-active", "newer environment file", both(withEnvironmentFile("A=b"), func(m *machine) {
		m.process.Started = m.listener.Checked
		m.SetMetadata("/etc/vault.d.env", host.Metadata{Written: m.listener.Checked.Add(time.Second)})
	}), control.Fail, "got /etc/vault.d.env"},
	{"updates-active", "kernel installed since the boot", func(m *machine) {
		m.SetProcess(host.Process{PID: 1, Started: m.listener.Checked}).
			File("/boot/vmlinuz-6.2", "").SetMetadata("/boot/vmlinuz-6.2", host.Metadata{Written: m.listener.Checked.Add(time.Hour)})
	}, control.Fail, "/boot/vmlinuz-6.2"},
	{"updates-active", "new kernel", func(m *machine) { m.File("/run/reboot-required", "") }, control.Fail, "# reboot"},
	{"updates-active", "denied", denied("Executable"), control.Unknown, "permission denied"},

	{"storage-closed", "open, as in the vendors' packages", func(m *machine) { m.Chmod("/opt/vault/data", 0o755) }, control.Fail, "chmod o= /opt/vault/data"},
	{"storage-closed", "in a closed directory", func(m *machine) { m.Chmod("/opt/vault/data", 0o755).Chmod("/opt/vault", 0o750) }, control.Pass, "no other account gets to it"},
	{"storage-closed", "in the group of people", both(inGroup("users:x:100:admin"), func(m *machine) { m.Chown("/opt/vault/data", 998, 100).Chmod("/opt/vault/data", 0o750) }),
		control.Fail, "\nchgrp vault /opt/vault/data"},
	{"storage-closed", "shared with other files", func(m *machine) { m.Chmod("/opt/vault/data", 0o755).File("/opt/vault/data/www/index.html", "") }, control.Fail, "# move the data out"},
	{"storage-closed", "a person can replace it", func(m *machine) { m.Chown("/opt/vault", 1000, 1000) }, control.Fail, "write access for admin to /opt/vault"},
	{"storage-closed", "moved by the environment", func(m *machine) {
		m.process.Variables = map[string]string{"VAULT_RAFT_PATH": "/srv/raft"}
		m.Directory("/srv/raft", 0o755)
	}, control.Fail, "/srv/raft"},
	{"storage-closed", "unknown type", configured(`storage "raft"`, `storage "newdb"`), control.Unknown, "newdb"},
	{"storage-closed", "in memory", configured(`storage "raft"`, `storage "inmem"`), control.Fail, "lost at each restart"},
	{"storage-closed", "elsewhere", configured(`storage "raft"`, `storage "consul"`), control.NotApplicable, "restrict the access there"},
	{"storage-closed", "denied", deniedFile("/opt/vault/data"), control.Unknown, "permission denied"},

	{"plugin-directory-protected", "writable", both(configured("ui = true", `plugin_directory = "/opt/plugins"`), func(m *machine) { m.File("/opt/plugins/a", "").Chown("/opt/plugins/a", 998, 998) }), control.Fail,
		"chown root /opt/plugins/a"},
	{"plugin-directory-protected", "closed", both(configured("ui = true", `plugin_directory = "/opt/plugins"`), func(m *machine) { m.File("/opt/plugins/a", "") }), control.Pass, ""},
	{"plugin-directory-protected", "denied", both(configured("ui = true", `plugin_directory = "/opt/plugins"`), deniedFile("/opt/plugins")), control.Unknown, "permission denied"},

	{"secret-files-closed", "readable key", func(m *machine) { m.Chmod("/opt/vault/tls/tls.key", 0o644) }, control.Fail, "chmod o= /opt/vault/tls/tls.key"},
	{"secret-files-closed", "a person owns the key", func(m *machine) { m.Chown("/opt/vault/tls/tls.key", 1000, 998) }, control.Fail, "\nchown root /opt/vault/tls/tls.key\n"},
	{"secret-files-closed", "the server reads the key as everybody does", func(m *machine) { m.Chown("/opt/vault/tls/tls.key", 0, 0).Chmod("/opt/vault/tls/tls.key", 0o604) },
		control.Fail, "chgrp vault /opt/vault/tls/tls.key && chmod g=r /opt/vault/tls/tls.key && chmod o= "},
	{"secret-files-closed", "a service shares the key", both(inGroup("ssl-cert:x:110:postgres,vault"), func(m *machine) { m.Chown("/opt/vault/tls/tls.key", 0, 110) }),
		control.Fail, "# first make sure that the service of the account postgres"},
	{"secret-files-closed", "an ACL opens the key", func(m *machine) {
		m.SetMetadata("/opt/vault/tls/tls.key", host.Metadata{ACL: []host.ACLEntry{{ID: 1000, Permissions: 4}, {Group: true, ID: 998, Permissions: 4}}})
	}, control.Fail, "\nsetfacl -x u:1000 /opt/vault/tls/tls.key\n"},
	{"secret-files-closed", "readable credentials of the seal", both(configured("ui = true", `seal "gcpckms" { credentials = "/etc/kms.json" }`), func(m *machine) {
		m.File("/etc/kms.json", "{}")
	}), control.Fail, "read access for every account to /etc/kms.json"},
	{"secret-files-closed", "readable credential of the unit", func(m *machine) {
		m.File("/etc/token", "x")
		m.unit["LoadCredential"] = `[["token","/etc/token"]]`
	}, control.Fail, "chmod o= /etc/token"},
	{"secret-files-closed", "readable audit log", keepsLog("/var/log/vault/audit.log"), control.Fail, "mode=0600"},
	{"secret-files-closed", "audit log that only its shipper reads", both(keepsLog("/var/log/vault/audit.log"), inGroup("adm:x:4:postgres"),
		withProcess(host.ProcessSummary{PID: 5, Name: "vector", UID: 120}), func(m *machine) {
			m.Chown("/var/log/vault/audit.log", 998, 4).Chmod("/var/log/vault/audit.log", 0o640)
		}), control.Pass, ""},
	{"secret-files-closed", "readable environment file", withEnvironmentFile("VAULT_TOKEN=x\n"), control.Fail, "chmod o= /etc/vault.d.env"},
	{"secret-files-closed", "empty environment file, as in the vendors' packages", withEnvironmentFile(""), control.Pass, ""},
	{"secret-files-closed", "none", func(m *machine) { m.config = `storage "inmem" {}` }, control.Pass, "no files with keys"},
	{"secret-files-closed", "denied", deniedFile("/opt/vault/tls"), control.Unknown, "permission denied"},

	{"vault-privileges-confined", "two settings are missing", both(unset("PrivateTmp"), unset("NoNewPrivileges")), control.Fail, "[Service]\nPrivateTmp=yes\nNoNewPrivileges=yes' > "},
	{"vault-privileges-confined", "fix keeps locked memory", both(unset("NoNewPrivileges"), func(m *machine) { m.process.VmLckKB = 1 << 20 }), control.Fail, "AmbientCapabilities=CAP_IPC_LOCK\nNoNewPrivileges=yes"},
	{"vault-privileges-confined", "fix keeps files in /home", both(unset("ProtectHome"), configured("/opt/vault/data", "/home/vault/data")), control.Fail, "does not need /home/vault/data"},
	{"vault-privileges-confined", "fix keeps data in /etc writable", both(unset("ProtectSystem"), configured("/opt/vault/data", "/etc/vault/data")), control.Fail, "does not need to write to /etc/vault/data"},
	{"vault-privileges-confined", "fix is a comment for a unit with scripts", both(unset("PrivateTmp"), func(m *machine) {
		m.unit["ExecStartPre"] = `[["/opt/prepare",["/opt/prepare"],false]]`
	}), control.Fail, "\n# systemctl daemon-reload"},
	{"vault-privileges-confined", "not restarted since", func(m *machine) { m.process.NoNewPrivs = false }, control.Fail, "runs without it"},
	{"vault-privileges-confined", "everything is writable again", func(m *machine) { m.unit["ReadWritePaths"] = "/opt/vault -/" }, control.Fail, "ReadWritePaths=/,"},
	{"vault-privileges-confined", "under a supervisor", func(m *machine) { m.process.ControlGroup, m.unit = "/system.slice/supervisor.service", nil }, control.Fail, "instead of supervisor.service"},
	{"vault-privileges-confined", "no unit", func(m *machine) { m.process.ControlGroup = "/user.slice/user-0.slice/session-1.scope"; m.unit = nil }, control.Fail, "start the server by a systemd service"},
	{"vault-privileges-confined", "denied", denied("Unit"), control.Unknown, "permission denied"},

	{"vault-apparmor-confined", "unconfined", func(m *machine) { m.File("/proc/700/attr/current", "unconfined\n") }, control.Fail, "profile vault /usr/bin/vault flags=(complain) {"},
	{"vault-apparmor-confined", "no apparmor_parser", func(m *machine) { m.File("/proc/700/attr/current", "unconfined\n") }, control.Fail, "apt-get install -y apparmor"},
	{"vault-apparmor-confined", "complain mode", func(m *machine) { m.File("/proc/700/attr/current", "vault (complain)\n") }, control.Fail, "vault (complain)"},
	{"vault-apparmor-confined", "SELinux domain", withSELinux("1", "system_u:system_r:vault_t:s0\x00"), control.Pass, ""},
	{"vault-apparmor-confined", "SELinux, permissive domain", both(withSELinux("1", "system_u:system_r:vault_t:s0\x00"), func(m *machine) {
		m.SetPermissive("system_u:system_r:vault_t:s0")
	}), control.Fail, "semanage permissive -d vault_t"},
	{"vault-apparmor-confined", "SELinux does not answer", both(withSELinux("1", "system_u:system_r:vault_t:s0\x00"), denied("SELinuxPermissive")), control.Unknown, "permission denied"},
	{"vault-apparmor-confined", "SELinux, unconfined", withSELinux("1", "system_u:system_r:unconfined_service_t:s0\x00"), control.Fail, "install a policy module"},
	{"vault-apparmor-confined", "SELinux, permissive", withSELinux("0", "system_u:system_r:vault_t:s0\x00"), control.Fail, "setenforce 1"},
	{"vault-apparmor-confined", "neither", func(m *machine) { m.File("/sys/kernel/security/lsm", "capability") }, control.Fail, "neither is active"},
	{"vault-apparmor-confined", "denied", deniedFile("/proc/700/attr/current"), control.Unknown, "permission denied"},

	{"server-files-limit", "1024", openFiles(1024), control.Fail, "LimitNOFILE=65536"},
	{"server-files-limit", "unlimited", openFiles(host.NoLimit), control.Fail, "got unlimited"},
	{"server-files-limit", "not in /proc", func(m *machine) { delete(m.process.Limits, "Max open files") }, control.Unknown, "no such limit"},

	{"memory-lock-decided", "not set, not locked", configured("disable_mlock = true\n", ""), control.Fail, "|| echo 'disable_mlock = true' >> /etc/vault.d/vault.hcl"},
	{"memory-lock-decided", "not set, but locked", both(configured("disable_mlock = true\n", ""), func(m *machine) { m.process.VmLckKB = 1 << 20 }), control.Pass, "is locked"},
	{"memory-lock-decided", "other storage, not locked", both(configured("disable_mlock = true\n", ""), configured(`storage "raft"`, `storage "file"`)), control.Fail, "LimitMEMLOCK=infinity"},
	{"memory-lock-decided", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"data-partitions-own", "on the root partition", func(m *machine) { m.SetMounts(host.Mount{Point: "/", Source: "/dev/vda1"}) }, control.Fail, "on /dev/vda1, mounted on /"},
	{"data-partitions-own", "bind mount of the root partition", func(m *machine) {
		m.SetMounts(host.Mount{Point: "/", Device: "254:1"}, host.Mount{Point: "/opt/vault/data", Device: "254:1"})
	}, control.Fail, "together with /"},
	{"data-partitions-own", "link to the root partition", func(m *machine) {
		m.SetMounts(host.Mount{Point: "/"}, host.Mount{Point: "/opt"}).Directory("/srv/data", 0o700).Remove("/opt/vault/data").Symlink("/opt/vault/data", "/srv/data")
	}, control.Fail, "together with /"},
	{"data-partitions-own", "beside the audit log", keepsLog("/opt/vault/data/audit.log"), control.Fail, "together with /opt/vault/data/audit.log"},
	{"data-partitions-own", "denied", denied("Mounts"), control.Unknown, "permission denied"},
}

// inGroup adds a group, and the account of a database.
func inGroup(line string) func(*machine) {
	return func(m *machine) {
		passwd, _ := m.ReadFile("/etc/passwd")
		groups, _ := m.ReadFile("/etc/group")
		m.File("/etc/passwd", string(passwd)+"postgres:x:120:120::/var/lib/postgresql:/bin/bash\n").File("/etc/group", string(groups)+line+"\n")
	}
}

// rotatedBy gives the server an audit log, and logrotate a file with rules.
func rotatedBy(name, rules string) func(*machine) {
	return both(keepsLog("/var/log/vault/audit.log"), func(m *machine) { m.File("/etc/logrotate.d/"+name, rules) })
}

func rsyslog(rules string) func(*machine) {
	return func(m *machine) { m.File("/etc/rsyslog.conf", rules) }
}
