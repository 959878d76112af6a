package unmanaged_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Each item of the guide has a control, and each control an item.
func TestGuideIsCovered(t *testing.T) {
	guide, err := hardening.Guide()
	if err != nil {
		t.Fatal(err)
	}
	cited := map[string]bool{}
	for id, c := range controls(t) {
		if !control.ValidID(id) || len(c.Guide) == 0 || c.Rationale == "" {
			t.Errorf("%s: no valid id, or no item of the guide, or no rationale", id)
		}
		for _, item := range c.Guide {
			cited[item] = true
		}
	}
	for _, item := range guide.Items {
		if !cited[item.ID] {
			t.Errorf("no control for %s %s", item.ID, item.Title)
		}
	}
}

func TestHardened(t *testing.T) {
	h := hardened().host(t)
	for id, c := range controls(t) {
		want := []control.Outcome{control.Pass}
		switch {
		case c.Procedural() || id == "ssh-hardened":
			want = []control.Outcome{control.NotApplicable}
		case id == "api-root-tokens-none" || id == "api-user-lockout-effective" || id == "api-audit-devices-two":
			want = []control.Outcome{control.Pending}
		}
		if all := verify(t, c, h); !slices.Contains(want, control.Worst(all)) {
			t.Errorf("%s is not %s:\n%s", id, want[0], text(all))
		}
	}
}

// A host that was hardened in another way fails nowhere but where the guide wants no SSH.
func TestHardenedOtherwise(t *testing.T) {
	m := hardened()
	m.File("/etc/passwd", "root:x:0:0:root:/root:/bin/bash\nsecrets:x:990:990::/:/bin/false\n").File("/etc/group", "secrets:x:990:\nstaff:x:50:\n").
		Directory("/usr/local/bin", 0o775).Chown("/usr/local/bin", 0, 50).File("/usr/local/bin/vault_2.2.0", "").
		Symlink("/usr/local/bin/vault", "vault_2.2.0").
		File("/srv/secrets/conf/main.json", `{
			"listener": [{"tcp": {"address": "192.0.2.2:443", "tls_cert_file": "/srv/secrets/tls.crt", "tls_key_file": "/srv/secrets/tls.key",
				"tls_require_and_verify_client_cert": true}}, {"unix": {"address": "/run/secrets/vault.sock"}}],
			"storage": {"postgresql": {"connection_url": "postgres://vault@db.example.net/vault?sslmode=verify-full"}},
			"seal": {"awskms": {"region": "eu-central-1"}}, "deny_slash_in_templated_paths": true}`).
		File("/srv/secrets/tls.key", "").Chmod("/srv/secrets/tls.key", 0o440).Chown("/srv/secrets/tls.key", 0, 990).
		SetExecutable(pid, host.Executable{Path: "/usr/local/bin/vault_2.2.0", OnDisk: true}, "").
		SetTLSListener("192.0.2.2:443", host.TLSListener{Checked: m.listener.Checked, Versions: m.listener.Versions, Certificate: m.listener.Certificate, Health: host.Health{Error: "bad certificate"}}).
		SetUnit(host.Unit{Name: "secrets.service", ActiveState: "active", Properties: map[string]string{
			"ProtectSystem": "strict", "ProtectHome": "yes", "PrivateTmp": "yes", "PrivateDevices": "yes", "NoNewPrivileges": "yes", "EnvironmentFiles": "[]",
		}}).
		SetSwaps(host.Swap{Device: "/dev/dm-1", Type: "partition"}).File("/sys/class/block/dm-1/dm/uuid", "CRYPT-PLAIN-swap")
	m.process.ControlGroup, m.unit, m.firewall = "/system.slice/secrets.service", nil, "iptables"
	m.process.Arguments = []string{"/usr/local/bin/vault", "server", "-config", "/srv/secrets/conf"}
	m.process.UIDs, m.process.GIDs = [4]uint64{990, 990, 990, 990}, [4]uint64{990, 990, 990, 990}
	m.process.CapPermitted, m.process.VmLckKB = 1<<14|1<<10, m.process.VmSizeKB
	withSSH(goodSSH)(m)
	h := m.host(t)
	for id, c := range controls(t) {
		want := []control.Outcome{control.Pass, control.Pending, control.NotApplicable}
		switch id {
		case "ssh-absent":
			want = []control.Outcome{control.Fail}
		case "server-supported", "vault-templates-strict": // the listener requires a client certificate, and no package tells the version
			want = []control.Outcome{control.Unknown}
		}
		if all := verify(t, c, h); !slices.Contains(want, control.Worst(all)) {
			t.Errorf("%s is not %s:\n%s", id, want[0], text(all))
		}
	}
}

// change is one difference from the hardened host, with what a check finds then.
type change struct {
	check string
	name  string
	make  func(*machine)
	want  control.Outcome
	finds string // part of the observations or their fixes
}

// configured replaces a part of the configuration, or adds to it.
func configured(old, replacement string) func(*machine) {
	return func(m *machine) { m.config = strings.Replace(m.config, old, replacement, 1) }
}

func denied(methods ...string) func(*machine) {
	return func(m *machine) {
		for _, method := range methods {
			m.FailFact(method, errDenied)
		}
	}
}

func deniedFile(path string) func(*machine) { return func(m *machine) { m.FailFile(path, errDenied) } }

func unset(property string) func(*machine) { return func(m *machine) { m.unit[property] = "no" } }

func asRoot(m *machine) { m.process.UIDs, m.process.GIDs = [4]uint64{}, [4]uint64{} }

func withoutRoot(m *machine) {
	m.File("/proc/self/status", "Uid:\t1000\t1000\t1000\t1000\n").FailFact("Process", fs.ErrPermission)
}

func stoppedServer(m *machine) { m.process.PID = 0 }

func noServer(m *machine) { stoppedServer(m); m.unit = nil }

func withProcess(p host.ProcessSummary) func(*machine) {
	return func(m *machine) {
		m.others = append(m.others, p)
		m.SetProcess(host.Process{PID: p.PID, Arguments: []string{p.Name, "agent"}})
	}
}

// withSSH adds a daemon with a configuration.
func withSSH(config string) func(*machine) {
	return func(m *machine) {
		m.File("/etc/ssh/sshd_config", config).SetUnit(host.Unit{Name: "ssh.service", ActiveState: "active"})
		m.others = append(m.others, host.ProcessSummary{PID: 600, Parent: 1, Name: "sshd", ControlGroup: "/system.slice/ssh.service"})
	}
}

const goodSSH = "PermitRootLogin no\nPasswordAuthentication no\nKbdInteractiveAuthentication no\n"

func onlyVersion(version string) func(*machine) {
	return func(m *machine) { m.listener.Health.Version = version }
}

// keepsLog lets the server append to a log.
func keepsLog(file string) func(*machine) {
	return func(m *machine) {
		m.File(file, "{}\n").Symlink("/proc/700/fd/9", file).File("/proc/700/fdinfo/9", "pos:\t0\nflags:\t02102001\n")
	}
}

func withSwap(device, kind string) func(*machine) {
	return func(m *machine) { m.SetSwaps(host.Swap{Device: device, Type: kind}) }
}

func both(changes ...func(*machine)) func(*machine) {
	return func(m *machine) {
		for _, c := range changes {
			c(m)
		}
	}
}

var changes = slices.Concat(serverChanges, startChanges, hostChanges, settingChanges, keyChanges)

func coreLimit(pattern string) func(*machine) {
	return func(m *machine) {
		m.File("/proc/sys/kernel/core_pattern", pattern+"\n")
		m.process.Limits["Max core file size"] = host.Limit{Soft: host.NoLimit, Hard: host.NoLimit}
	}
}

func openFiles(limit uint64) func(*machine) {
	return func(m *machine) { m.process.Limits["Max open files"] = host.Limit{Soft: limit, Hard: limit} }
}

func withDevices(devices ...host.AuditDevice) func(*machine) {
	return func(m *machine) { m.api = nil; m.SetAuditDevices(devices...) }
}

func withEnvironmentFile(content string) func(*machine) {
	return func(m *machine) {
		m.File("/etc/vault.d.env", content)
		m.unit["EnvironmentFiles"] = `[["/etc/vault.d.env",false]]`
	}
}

func withSELinux(enforcing, label string) func(*machine) {
	return func(m *machine) {
		m.File("/sys/fs/selinux/enforce", enforcing).File("/proc/700/attr/current", label).SetPermissive()
	}
}

func TestChanges(t *testing.T) {
	all := controls(t)
	seen := map[string]map[control.Outcome]bool{}
	for _, c := range changes {
		if seen[c.check] == nil {
			seen[c.check] = map[control.Outcome]bool{}
		}
		seen[c.check][c.want] = true
		t.Run(c.check+"/"+c.name, func(t *testing.T) {
			m := hardened()
			c.make(m)
			found := verify(t, all[c.check], m.host(t))
			if got := control.Worst(found); got != c.want || !strings.Contains(text(found), c.finds) {
				t.Errorf("%s, want %s with %q:\n%s", got, c.want, c.finds, text(found))
			}
		})
	}
	for id, c := range all { // TestHardened has the one that passes
		if !c.Procedural() && (!seen[id][control.Fail] || !seen[id][control.Unknown]) {
			t.Errorf("%s: no host that fails, or none that is unknown", id)
		}
	}
}
