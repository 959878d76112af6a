package unmanaged_test

import (
	"fmt"
	"io/fs"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

func fileDevice(name, file string, options ...string) host.AuditDevice {
	d := host.AuditDevice{Path: name + "/", Type: "file", Options: map[string]string{"file_path": file}}
	for ; len(options) > 1; options = options[2:] {
		d.Options[options[0]] = options[1]
	}
	return d
}

// holdsOpen gives the server open files, the first of which is its standard output.
func holdsOpen(targets ...string) func(*machine) {
	return func(m *machine) {
		for i, target := range targets {
			m.Symlink(fmt.Sprintf("/proc/700/fd/%d", i+1), target)
		}
	}
}

func TestAuditDevicesAreExamined(t *testing.T) {
	const a, b, journal = "/var/log/vault/a.log", "/srv/audit/b.log", "socket:[1]"
	first, second := fileDevice("a", a), fileDevice("b", b)
	syslog := host.AuditDevice{Path: "syslog/", Type: "syslog"}
	socket := func(name, receiver string) host.AuditDevice {
		return host.AuditDevice{Path: name + "/", Type: "socket", Receiver: receiver}
	}
	hasSyslog := func(m *machine) { m.Special("/dev/log", fs.ModeSocket|0o666) }
	open := holdsOpen(journal, a, b)
	beside := func(d ...host.AuditDevice) func(*machine) { return both(open, withDevices(append(d, first)...)) }
	expect(t, "api-audit-devices-two", []finding{
		{"two files", beside(second), control.Pass, "", ""},
		{"a file and syslog", both(beside(syslog), hasSyslog), control.Pass, "", ""},
		{"syslog without its socket", beside(syslog), control.Fail, "has no /dev/log", ""},
		{"syslog twice", both(hasSyslog, withDevices(syslog, host.AuditDevice{Path: "x/", Type: "syslog"})), control.Fail, "writes to syslog too", "enable syslog"},
		{"left out by the active server", both(hasSyslog, beside(host.AuditDevice{Path: "x/", Type: "syslog", Unused: true})), control.Fail, "could not be opened", "audit enable"},
		{"discard", beside(fileDevice("b", "Discard")), control.Fail, "discards", ""},
		{"a link to /dev/null", both(beside(fileDevice("b", "/srv/x")), func(m *machine) {
			m.Special("/dev/null", fs.ModeDevice|fs.ModeCharDevice|0o666).Symlink("/srv/x", "/dev/null")
		}), control.Fail, "keeps nothing", ""},
		{"standard output to the journal", beside(fileDevice("b", "stdout")), control.Pass, "", ""},
		{"standard output to /dev/null", both(beside(fileDevice("b", "/dev/stdout")), holdsOpen("/dev/null")), control.Fail, "keeps nothing", ""},
		{"one file under two names", both(beside(fileDevice("b", "/logs/a.log")), func(m *machine) {
			m.File(a, "").Symlink("/logs", "/var/log/vault")
		}), control.Fail, "writes to " + a + " too", ""},
		{"deleted", both(beside(second), holdsOpen(journal, a+" (deleted)")), control.Fail, "open its files again", "audit enable"},
		{"rotated, then deleted", both(beside(second), holdsOpen(journal, a+".1 (deleted)")), control.Fail, "(deleted)", ""},
		{"rotated a moment ago", both(beside(second), holdsOpen(journal, a+".1")), control.Pass, "", ""},
		{"not open", withDevices(first, second), control.Unknown, "does not have " + a + " open", ""},
		{"not open on a standby", both(withDevices(first, second), func(m *machine) { m.listener.Health.Status = 429 }), control.Pass, "", ""},
		{"a filter", beside(fileDevice("b", b, "filter", `operation == "read"`)), control.Fail, "only some requests", ""},
		{"a filter on a third device", beside(second, fileDevice("c", "stdout", "filter", "x")), control.Pass, "", ""},
		{"raw values on a third device", beside(second, fileDevice("c", "stdout", "log_raw", "1")), control.Fail, "log_raw", ""},
		{"a receiver elsewhere", beside(socket("s", "tcp receiver 0a1b2c3d")), control.Pass, "", ""},
		{"one receiver twice", withDevices(socket("s", "tcp receiver 0a1b2c3d"), socket("t", "tcp receiver 0a1b2c3d")), control.Fail, "too", ""},
		{"nobody listens", beside(socket("s", "udp 127.0.0.1:9090")), control.Fail, "nothing listens", ""},
		{"an unknown type", beside(host.AuditDevice{Path: "k/", Type: "kafka"}), control.Unknown, "type kafka", ""},
		{"the fix takes a free name", withDevices(fileDevice("file", "discard")), control.Fail, "\nvault audit enable -path=file-2 file ", ""},
		{"the fix leaves a directory to its owner", both(withDevices(), func(m *machine) { m.Directory("/var/log/vault", 0o755) }),
			control.Fail, "# vault audit enable file", "install -d"},
		{"the fix of a cluster is a comment", both(withDevices(), func(m *machine) { m.SetAutopilot(host.Autopilot{Voters: 3}) }),
			control.Fail, "on every node", "\nvault audit enable file"},
	})
}

func TestLockoutIsMetOnlyIfAllOfItWasSeen(t *testing.T) {
	methods := func(l *host.Lockout) func(*machine) {
		return func(m *machine) {
			m.api = nil
			m.SetAuthMethods(host.AuthMethod{Path: "people/", Type: "userpass", Lockout: l})
		}
	}
	blocks := func(text string) func(*machine) { return both(methods(nil), func(m *machine) { m.config += text }) }
	variable := func(value string) func(*machine) {
		return both(methods(nil), func(m *machine) {
			m.process.Environment = []string{"VAULT_DISABLE_USER_LOCKOUT"}
			m.process.Variables = map[string]string{"VAULT_DISABLE_USER_LOCKOUT": value}
		})
	}
	expect(t, "api-user-lockout-effective", []finding{
		{"no token", func(*machine) {}, control.Pending, "needs a token", ""},
		{"sealed", func(m *machine) { m.api = host.ErrSealed }, control.Pending, "not unsealed", ""},
		{"the defaults", methods(nil), control.Pass, "", ""},
		{"a thousand attempts", blocks(`user_lockout "ldap" { lockout_threshold = "1000" }`), control.Fail, "ldap.lockout_threshold = 1000", ""},
		{"locked for no time", blocks(`user_lockout "all" { lockout_duration = "0s" }`), control.Fail, "all.lockout_duration", ""},
		{"attempts are forgotten at once", blocks(`user_lockout "all" { lockout_counter_reset = "1s" }`), control.Fail, "counter_reset", ""},
		{"tuned to forget at once", methods(&host.Lockout{ResetSeconds: 1}), control.Fail, "people/", ""},
		{"stricter than the defaults", blocks("user_lockout \"all\" {\nlockout_threshold = 3\nlockout_duration = \"1h\"\n}"), control.Pass, "", ""},
		{"the variable is true", variable("1"), control.Fail, "# remove VAULT_DISABLE_USER_LOCKOUT", ""},
		{"the variable is false", variable("false"), control.Pass, "", ""},
		{"a release without lockout", both(methods(nil), onlyVersion("1.12.7")), control.Fail, "has no user lockout", ""},
	})
}
