package unmanaged_test

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

func adminHasKey(m *machine) {
	m.File(adminKeys, publicKey).Chown("/home/admin", 1000, 1000)
}

const adminKeys = "/home/admin/.ssh/authorized_keys"

// publicKey has the form of a key, and consists of zeros.
const publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

// sshdWith gives the daemon of withSSH some flags.
func sshdWith(flags string) func(*machine) {
	return func(m *machine) {
		m.SetProcess(host.Process{
			PID: 600, Started: m.listener.Checked,
			Arguments: []string{"sshd: /usr/sbin/sshd -D " + flags + " [listener] 0 of 10-100 startups"},
		})
	}
}

func dropbear(flags ...string) func(*machine) {
	return both(runs(50, 1, "dropbear", 0, "/system.slice/dropbear.service"), func(m *machine) {
		m.SetProcess(host.Process{PID: 50, Arguments: append([]string{"dropbear"}, flags...)})
	})
}

func TestTheSettingsOfTheRunningSSHDaemonCount(t *testing.T) {
	const passwords = "PermitRootLogin no\nUsePAM yes\n"
	written := func(file string, after time.Duration) func(*machine) {
		return func(m *machine) { m.SetMetadata(file, host.Metadata{Written: m.listener.Checked.Add(after)}) }
	}
	edited := both(withSSH(goodSSH), sshdWith(""), written("/etc/ssh/sshd_config", time.Hour))
	expect(t, "ssh-hardened", []finding{
		{"a flag enables passwords", both(withSSH(goodSSH), sshdWith("-oPasswordAuthentication=yes")), control.Fail, "remove -o", "sed "},
		{"another file", both(withSSH(goodSSH), sshdWith("-ef /etc/ssh/other"), withFile("/etc/ssh/other", passwords)), control.Fail, "/etc/ssh/other", ""},
		{"edited and not reloaded", edited, control.Unknown, "reload sshd", ""},
		{"edited and reloaded", both(edited, withFile("/run/sshd.pid", "600"), written("/run/sshd.pid", 2*time.Hour)), control.Pass, "", ""},
		{"a comment after a value", withSSH("PermitRootLogin no # policy\nPasswordAuthentication=no\n"), control.Pass, "", ""},
		{"Match all replaces a setting", withSSH(goodSSH + "Match all\nPasswordAuthentication yes\n"), control.Fail, "in a Match block", ""},
		{"Match all adds settings", withSSH("Match User a\nX11Forwarding no\nMatch all\n" + goodSSH), control.Pass, "", ""},
		{"a Match block needs no key", withSSH(passwords + "AuthenticationMethods publickey\nMatch User a\nAuthenticationMethods any\n"), control.Fail, "got yes", ""},
		{"an included directory cannot be read", both(withSSH("Include conf.d/*\n"+goodSSH), withFile("/etc/ssh/conf.d/a", ""), deniedFile("/etc/ssh/conf.d")),
			control.Unknown, "permission denied", ""},
		{"a pattern in a directory", both(withSSH("Include /etc/ssh/*.d/a.conf\n"+goodSSH), withFile("/etc/ssh/x.d/a.conf", "PermitRootLogin yes\n")),
			control.Fail, "got yes", ""},
		{"one of two people has no key", both(withSSH(passwords), adminHasKey, withFile("/etc/passwd",
			"admin:x:1000:1000::/home/admin:/bin/bash\nalex:x:1001:1001::/home/alex:/bin/sh\n")), control.Fail, "# when alex can log in", "\nsed "},
		{"accounts from a directory service", both(withSSH(passwords), adminHasKey, withFile("/etc/nsswitch.conf", "passwd: files sss\n")),
			control.Fail, "# when everybody", "\nsed "},
		{"Dropbear with passwords", both(dropbear("-EF", "-p", "22", "-P/run/sw.pid"), withFile("/etc/ssh/sshd_config", goodSSH)), control.Fail, "-s -w", ""},
		{"Dropbear with keys", dropbear("-EFs", "-w"), control.Pass, "", ""},
		{"another daemon", runs(50, 1, "tinysshd", 0, "/"), control.Unknown, "tinysshd", ""},
	})
}

// The tests of package layouts log in to a real daemon. These are the cases that it cannot set up cheaply.
func TestTheFixForSSHIsACommandOnlyIfEverybodyKeepsAWayIn(t *testing.T) {
	const passwords = "PermitRootLogin no\nUsePAM yes\n"
	comment := func(name, says, config string, changes ...func(*machine)) finding {
		return finding{name, both(withSSH(passwords+config), adminHasKey, both(changes...)), control.Fail, says, "\nsed "}
	}
	const admin, everybody = "# when admin can", "# when everybody"
	expect(t, "ssh-hardened", []finding{
		{"a type of key that is listed", both(withSSH(passwords+"PubkeyAcceptedAlgorithms rsa-sha2-512,ssh-ed25519\n"), adminHasKey),
			control.Fail, "\nsed ", ""},
		comment("a type of key that is not listed", admin, "PubkeyAcceptedAlgorithms rsa-sha2-512\n"),
		comment("a type of key that has ended", admin, "", withFile(adminKeys, "ssh-dss A")),
		comment("a key in a comment", admin, "", withFile(adminKeys, "# "+publicKey)),
		comment("a key for one command", admin, "", withFile(adminKeys, `command="backup" `+publicKey)),
		comment("keys that the account cannot read", admin, "", func(m *machine) { m.Chmod(adminKeys, 0o600) }),
		comment("an encrypted home", admin, "", withFile("/home/admin/.ecryptfs/auto-mount", "")),
		comment("one-time passwords for a shared account", "# when nobody logs in through pam_exec", "", withFile("/etc/pam.d/sshd",
			"auth requisite pam_exec.so quiet expose_authtok /usr/local/bin/vault-ssh-helper\nauth optional pam_unix.so\n")),
		comment("a module in a file that another includes", "# when nobody logs in through pam_radius_auth", "",
			withFile("/etc/pam.d/sshd", "auth substack remote\n"), withFile("/etc/pam.d/remote", "@include /etc/site/pam\n"),
			withFile("/etc/site/pam", "auth [success=done default=ignore] pam_radius_auth.so\n")),
		comment("a module in the distribution's file", "# when nobody logs in through pam_oath", "",
			withFile("/usr/lib/pam.d/sshd", "auth sufficient pam_oath.so\n")),
		comment("a module of another service", "# when nobody logs in through pam_oath", "PAMServiceName otp\n",
			withFile("/etc/pam.d/otp", "auth sufficient pam_oath.so\n")),
		{"the usual modules, in files that include each other", both(withSSH(passwords), adminHasKey,
			withFile("/etc/pam.d/sshd", "@include common-auth\nsession optional pam_motd.so\n# auth required pam_oath.so\n"),
			withFile("/etc/pam.d/common-auth", "auth [success=1 default=ignore] pam_unix.so nullok\n@include sshd\n")),
			control.Fail, "\nsed ", ""},
		comment("revoked keys", everybody, "RevokedKeys /etc/ssh/revoked\n"),
		comment("an unknown source of accounts", everybody, "", withFile("/etc/nsswitch.conf", "passwd: files extrausers\n")),
		comment("a service with a shell of its own", "# when git can", "", withFile("/etc/passwd",
			"admin:x:1000:1000::/home/admin:/bin/bash\ngit:x:120:120::/srv/git:/usr/bin/git-shell\nsync:x:4:4::/bin:/bin/sync\n")),
		comment("changes that the daemon has not read", "a reload also applies", "", sshdWith(""), func(m *machine) {
			m.SetMetadata("/etc/ssh/sshd_config", host.Metadata{Written: m.listener.Checked.Add(time.Hour)})
		}),
		{"a Match block enables its second factor", withSSH(goodSSH + "UsePAM yes\nMatch User admin\nKbdInteractiveAuthentication yes\n" +
			"AuthenticationMethods publickey,keyboard-interactive:pam\n"), control.Fail, "# keep KbdInteractiveAuthentication", "remove"},
	})
}

func TestOtherWaysToLogIn(t *testing.T) {
	expect(t, "ssh-absent", []finding{
		{"telnet", withSocket("telnet", "23", "/usr/sbin/tcpd"), control.Fail, "stop telnet.socket", ""},
		{"sshd behind a socket of another name", withSocket("rescue", "2222", "/usr/sbin/sshd"), control.Fail, "--now rescue.socket", ""},
		{"a socket of another program", withSocket("metrics", "9100", "/usr/bin/exporter"), control.Pass, "", ""},
		{"Session Manager without a session", ssmAgent, control.Unknown, "IAM policy", ""},
		{"a session of Session Manager", ssmSession, control.Fail, "stop amazon-ssm-agent", "IAM"},
		{"Tailscale without a session", both(tailscale, runs(51, 50, "iptables", 0, tailscaleGroup)), control.Unknown, "Tailscale SSH", ""},
		{"a session of Tailscale", both(tailscale, runs(51, 50, "login", 0, tailscaleGroup)), control.Fail, "tailscaled", ""},
		{"mosh outlives sshd", runs(50, 1, "mosh-server", 1000, "/"), control.Fail, "mosh-server", ""},
		{"a terminal in the browser", runs(50, 1, "ttyd", 0, "/"), control.Fail, "ttyd", ""},
		{"inetd", runs(50, 1, "xinetd", 0, "/"), control.Unknown, "xinetd runs", ""},
		{"systemd does not answer", denied("Units"), control.Unknown, "permission denied", ""},
		{"no systemd", both(withoutSystemd, denied("Units")), control.Pass, "", ""},
	})
}

// withSocket lets systemd listen on a port, and start a program for each connection.
func withSocket(name, port, program string) func(*machine) {
	return func(m *machine) {
		m.SetUnits(host.UnitStatus{Name: name + ".socket", ActiveState: "active"})
		m.SetUnit(host.Unit{Name: name + ".socket", ActiveState: "active", Properties: map[string]string{
			"Accept": "yes", "Listen": `[["Stream","[::]:` + port + `"]]`,
		}})
		m.SetUnit(host.Unit{Name: name + "@hostcheck.service", Properties: map[string]string{"ExecStart": `[["` + program + `",[]]]`}})
	}
}

const ssmGroup, tailscaleGroup = "/system.slice/amazon-ssm-agent.service", "/system.slice/tailscaled.service"

var (
	ssmAgent   = runs(50, 1, "amazon-ssm-agen", 0, ssmGroup)
	ssmSession = both(ssmAgent, runs(51, 50, "ssm-session-wor", 0, ssmGroup), runs(52, 51, "sh", 1001, ssmGroup))
	tailscale  = runs(50, 1, "tailscaled", 0, tailscaleGroup)
)

func TestAllChecksKnowTheSameWaysToLogIn(t *testing.T) {
	expect(t, "tenancy-units-known", []finding{
		{"a shell in a session", ssmSession, control.Pass, "", ""},
		{"a program that a session left behind", both(ssmAgent, runs(60, 1, "redis", 1001, ssmGroup)), control.Fail, "redis", "disable"},
		{"Tailscale", tailscale, control.Pass, "", ""},
	})
	expect(t, "ssh-hardened", []finding{{"Session Manager has no passwords", ssmSession, control.NotApplicable, "IAM", ""}})
	expect(t, "vault-privileges-confined", []finding{
		{"a server that was started in a session", func(m *machine) { m.process.ControlGroup, m.unit = ssmGroup, nil },
			control.Fail, "a systemd service of its own", "amazon-ssm-agent.service.d"},
	})
}
