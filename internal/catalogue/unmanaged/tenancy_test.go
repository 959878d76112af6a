package unmanaged_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// runs adds a process.
func runs(pid, parent int, name string, uid uint64, group string) func(*machine) {
	return withProcess(host.ProcessSummary{PID: pid, Parent: parent, Name: name, UID: uid, ControlGroup: group})
}

// withoutSystemd makes the host one of OpenRC, on which all processes are in one control group.
func withoutSystemd(m *machine) {
	m.others = []host.ProcessSummary{{PID: 1, Name: "init", ControlGroup: "/"}, {PID: 300, Parent: 1, Name: "syslogd", ControlGroup: "/"}}
	m.process.ControlGroup, m.unit = "/", nil
}

func TestUnknownProcessesAreNeverAccepted(t *testing.T) {
	const cron, session = "/system.slice/cron.service", "/user.slice/user-1000.slice/session-3.scope"
	const supervisor, user = "/system.slice/supervisor.service", "/user.slice/user-1000.slice/user@1000.service/app.slice/"
	service := func(name string) func(*machine) { return runs(50, 1, name, 1000, "/system.slice/"+name+".service") }
	supervised := both(func(m *machine) { m.process.ControlGroup, m.unit = supervisor, nil }, runs(40, 1, "supervisord", 0, supervisor))
	login := both(runs(40, 1, "sshd", 0, "/system.slice/ssh.service"), runs(41, 40, "sshd", 1000, session), runs(42, 41, "bash", 1000, session))
	rows := []finding{
		{"supervisord alone", supervised, control.Pass, "", ""},
		{"an exporter under supervisord", both(supervised, runs(50, 40, "node_exporter", 65534, supervisor)), control.Pass, "", ""},
		{"a shop under supervisord", both(supervised, runs(50, 40, "shop", 1000, supervisor)), control.Fail, "shop (process 50)", "disable --now"},
		{"a plugin", withProcess(host.ProcessSummary{
			PID: 50, Parent: pid, Name: "secrets-acme", UID: 998, ControlGroup: group, Environment: []string{"PLUGIN_PROTOCOL_VERSIONS"},
		}), control.Pass, "", ""},
		{"a child that the server has inherited", runs(50, pid, "shop", 1000, group), control.Fail, "shop (process 50) in vault.service", "disable --now"},
		{"the logger of the server's script", runs(50, pid, "logger", 998, group), control.Pass, "", ""},
		{"no systemd", withoutSystemd, control.Pass, "", ""},
		{"no systemd, and a database", both(withoutSystemd, runs(50, 1, "postgres", 70, "/")), control.Fail, "postgres (process 50)", ""},
		{"a job of cron", both(runs(40, 1, "cron", 0, cron), runs(41, 40, "sh", 0, cron), runs(50, 41, "python3", 0, cron)),
			control.Unknown, "python3 (process 50)", ""},
		{"a daemon that cron has started", both(runs(40, 1, "cron", 0, cron), runs(50, 1, "node", 1000, cron)), control.Fail, "in cron.service", "disable --now"},
		{"a daemon beside hostcheck's job", both(runs(40, 1, "hostcheck", 0, cron), runs(50, 1, "node", 1000, cron)), control.Fail, "node", ""},
		{"an editor in a session", both(login, runs(50, 42, "vim", 1000, session)), control.Pass, "", ""},
		{"an unknown program in a session", both(login, runs(50, 42, "uvicorn", 1000, session)), control.Unknown, "uvicorn", ""},
		{"what runs hostcheck", both(login, runs(50, 42, "python3", 0, session), runs(51, 50, "hostcheck", 0, session)), control.Pass, "", ""},
		{"hostcheck under another name", both(runs(50, 1, "check-1.2", 0, session), func(m *machine) { m.Symlink("/proc/self", "50") }), control.Pass, "", ""},
		{"a user's service with a name of the system", runs(50, 1, "shop", 1000, user+"vector.service"), control.Fail, "vector.service", ""},
		{"a process that could not be read", withProcess(host.ProcessSummary{PID: 50, Unreadable: "stat: I/O error"}), control.Unknown, "process 50", ""},
	}
	for _, name := range []string{"vaultwarden", "vault-ui", "baobab", "cronicle", "sshuttle", "consulting", "vectordb", "cloud-sql-proxy", "docker-registry"} {
		rows = append(rows, finding{name, service(name), control.Fail, name + ".service", ""})
	}
	for _, name := range []string{"prometheus-node-exporter", "blackbox_exporter", "systemd-resolved", "consul", "stackdriver-agent",
		"google-fluentd", "awslogsd", "azuremonitor-coreagent", "metrics-extension", "oracle-cloud-agent", "journalbeat", "vlagent"} {
		rows = append(rows, finding{name, service(name), control.Pass, "", ""})
	}
	expect(t, "tenancy-units-known", rows)
}
