package unmanaged_test

import (
	"io/fs"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// share has the form of an unseal key.
var share = strings.Repeat("aB3+", 11)

// withoutUnit lets the server run outside all units.
func withoutUnit(m *machine) { m.process.ControlGroup, m.unit = "/", nil }

// afterStart gives the unit a script that runs after the start.
func afterStart(script string) func(*machine) {
	return func(m *machine) {
		m.File("/opt/after", "#!/bin/sh\n"+script+"\n")
		m.unit["ExecStartPost"] = `[["/opt/after",["/opt/after"],false]]`
	}
}

func initScript(text string) func(*machine) {
	return func(m *machine) { m.File("/etc/init.d/vault", text) }
}

var openRC = initScript("#!/sbin/openrc-run\ncommand=/usr/bin/vault\ncommand_args=\"server -config=${conf}\"\n")

func openRCSettings(more string) func(*machine) {
	return func(m *machine) { m.File("/etc/conf.d/vault", "conf=/etc/vault.d/vault.hcl\n"+more) }
}

// inSnap runs the first revision of a snap, of which another one may be the current one.
func inSnap(current string) func(*machine) {
	return func(m *machine) {
		m.File("/usr/bin/snap", "").Symlink("/snap/bin/vault", "/usr/bin/snap").
			File("/snap/vault/1/bin/vault", "").File("/snap/vault/2/bin/vault", "").Symlink("/snap/vault/current", current).
			SetExecutable(pid, host.Executable{Path: "/snap/vault/1/bin/vault", OnDisk: true}, "")
		m.process.Arguments[0] = "/snap/vault/1/bin/vault"
		m.unit["ExecStart"] = `[["/snap/bin/vault",["vault","server","-config=/etc/vault.d/vault.hcl"],false]]`
	}
}

// startChanges are the rows of TestChanges for the ways in which a server is started.
var startChanges = []change{
	{"server-found", "stopped, under OpenRC", both(noServer, openRC, openRCSettings("")), control.Unknown, "/etc/vault.d/vault.hcl"},
	{"server-found", "stopped, behind start-stop-daemon", both(noServer, initScript(
		"#!/bin/sh\nstart-stop-daemon -S --exec /usr/bin/vault -c vault -- server -config /etc/vault.d/vault.hcl\n")),
		control.Unknown, "/etc/vault.d/vault.hcl"},
	{"server-found", "stopped, in a script that first looks for it", both(noServer, initScript(
		"#!/bin/sh\npgrep -f 'vault server' ||\nvault server -config /etc/vault.d/vault.hcl\n")),
		control.Unknown, "/etc/vault.d/vault.hcl"},
	{"server-found", "stopped, with options in a file that the script reads", both(noServer,
		initScript("#!/bin/sh\n[ -r /etc/default/vault ] && . /etc/default/vault\nvault server $OPTIONS\n"),
		func(m *machine) { m.File("/etc/default/vault", "OPTIONS=-config=/etc/vault.d/vault.hcl\n") }),
		control.Unknown, "/etc/vault.d/vault.hcl"},
	{"server-found", "stopped, with more after an assignment", both(noServer, initScript(
		"#!/bin/sh\nDIR=/etc/vault.d; umask 077\nFILE=vault.hcl # its name\nvault server -config=$DIR/$FILE\n")),
		control.Unknown, "/etc/vault.d/vault.hcl"},
	{"storage-closed", "stopped, with a path below its home", both(stoppedServer, configured("/opt/vault/data", "./data"),
		func(m *machine) { m.unit["User"], m.unit["WorkingDirectory"] = "vault", "~" }), control.Pass, "/opt/vault/data"},

	{"vault-config-immutable", "owns the settings of OpenRC", both(withoutUnit, openRC, openRCSettings(""),
		func(m *machine) { m.Chown("/etc/conf.d/vault", 998, 998) }), control.Fail, "chown root /etc/conf.d/vault"},
	{"vault-config-immutable", "runs as a person, in that person's home", func(m *machine) {
		m.process.UIDs, m.process.Arguments[2] = [4]uint64{1000, 1000, 1000, 1000}, "-config=/home/admin/vault.hcl"
		m.File("/home/admin/vault.hcl", hardenedConfig).Chown("/home/admin", 1000, 1000)
	}, control.Fail, "# move the files out of /home/admin"},
	{"vault-config-immutable", "configuration in /tmp", func(m *machine) {
		m.process.Arguments[2] = "-config=/tmp/vault.hcl"
		m.Directory("/tmp", 0o777|fs.ModeSticky).File("/tmp/vault.hcl", hardenedConfig)
	}, control.Fail, "every account can create it"},
	{"vault-privileges-confined", "under OpenRC", both(withoutUnit, openRC, openRCSettings("")), control.Fail, "started by an init script"},
	{"vault-privileges-confined", "in a snap", both(inSnap("1"), func(m *machine) { m.unit["NoNewPrivileges"] = "no" }),
		control.Fail, "# first check that /usr/bin/snap works"},
	{"vault-service-account", "root in a snap", both(asRoot, inSnap("1")), control.Fail, "\n# User=vault"},
	{"vault-service-account", "root without a unit", both(asRoot, withoutUnit), control.Fail, "\n# chown -R"},
	{"vault-service-account", "root with a log among those of others", both(asRoot, keepsLog("/var/log/audit.log")),
		control.Fail, "chown -R vault:vault /opt/vault/data\n"},
	{"updates-active", "in a snap", inSnap("1"), control.Pass, ""},
	{"updates-active", "in a snap that was refreshed", inSnap("2"), control.Fail, "now leads to /snap/vault/2/bin/vault"},

	{"vault-config-secretless", "unseal key in a script", afterStart("vault operator unseal " + share), control.Fail, "in line 2"},
	{"vault-config-secretless", "unseal key in a variable", afterStart("K=" + share + "\nvault operator unseal $K"), control.Fail, "in line 2"},
	{"vault-config-secretless", "unseal key from elsewhere", afterStart("vault operator unseal $(cat /root/k)"), control.Unknown, "unseals"},
	{"vault-config-secretless", "script without secrets", afterStart("# do not unseal here\nvault status"), control.Pass, ""},
	{"vault-config-secretless", "unseal key in a unit of its own", func(m *machine) {
		m.File("/etc/systemd/system/unseal.service", "[Service]\nExecStart=/usr/bin/vault operator unseal "+share+"\n").
			SetUnits(host.UnitStatus{Name: "unseal.service"}).
			SetUnit(host.Unit{Name: "unseal.service", Properties: map[string]string{"FragmentPath": "/etc/systemd/system/unseal.service"}})
	}, control.Fail, "unseal.service"},
	{"vault-config-secretless", "secret in the unit's environment", func(m *machine) { m.unit["Environment"] = "A=b AWS_SECRET_ACCESS_KEY=c2VjcmV0" },
		control.Fail, "AWS_SECRET_ACCESS_KEY"},
	{"secret-files-closed", "an account whose id changes", func(m *machine) {
		m.unit["DynamicUser"] = "yes"
		m.process.UIDs, m.process.GIDs = [4]uint64{65510, 65510, 65510, 65510}, [4]uint64{65510, 65510, 65510, 65510}
		m.Chown("/opt/vault/tls/tls.key", 0, 0).Chmod("/opt/vault/tls/tls.key", 0o644)
	}, control.Fail, "LoadCredential"},
	{"secret-files-closed", "secret in the settings of OpenRC", both(withoutUnit, openRC, openRCSettings("export AWS_SECRET_ACCESS_KEY=c2VjcmV0\n")),
		control.Fail, "chmod o= /etc/conf.d/vault"},
}
