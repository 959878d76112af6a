package unmanaged_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// openBao replaces the server by OpenBao as its package installs it.
func openBao(m *machine) {
	m.process.Name, m.process.ControlGroup, m.unit = "bao", "/system.slice/openbao.service", nil
	m.process.Arguments = []string{"/usr/bin/bao", "server", "-config=/etc/openbao/openbao.hcl"}
	m.File("/etc/openbao/openbao.hcl", strings.ReplaceAll(hardenedConfig, "/opt/vault", "/opt/openbao"))
}

func TestSupport(t *testing.T) {
	c := controls(t)["server-supported"]
	for _, one := range []struct {
		server, version string
		want            control.Outcome
	}{
		{"vault", "2.2.1", control.Pass},
		{"vault", "2.1.2", control.Fail},
		{"vault", "2.3.0", control.Pass}, // newer than the table
		{"vault", "3.0.0-rc1", control.Pass},
		{"vault", "1.21.4", control.Fail},
		{"vault", "1.21.11+ent", control.Pass},
		{"vault", "1.19.16+ent.hsm.fips1403", control.Pass},
		{"vault", "1.16.30+ent", control.Fail},
		{"vault", "1.20.16+ent", control.Unknown},
		{"vault", "1.13.13", control.Fail},
		{"vault", "development", control.Unknown},
		{"openbao", "2.7.3", control.Pass},
		{"openbao", "2.6.3", control.Fail},
		{"openbao", "2.2.0", control.Fail}, // Vault's 2.2 is its newest
	} {
		m := hardened()
		if one.server == "openbao" {
			openBao(m)
		}
		m.listener.Health.Version = one.version
		if found := verify(t, c, m.host(t)); control.Worst(found) != one.want {
			t.Errorf("%s %s: want %s, got %s", one.server, one.version, one.want, text(found))
		}
	}
}

func TestTheVersionIsThatOfTheRunningProgram(t *testing.T) {
	listed := func(status string) func(*machine) {
		return both(onlyVersion(""), withFile("/var/lib/dpkg/status", "Package: vault\nStatus: "+status+"\nVersion: 2.2.0-1\n\n"))
	}
	expect(t, "server-supported", []finding{
		{"the package was upgraded without a restart", both(listed("install ok installed"), func(m *machine) {
			m.SetExecutable(pid, host.Executable{Path: "/usr/bin/vault", Deleted: true}, "")
		}), control.Unknown, "does not tell", ""},
		{"the package was removed", listed("deinstall ok config-files"), control.Unknown, "does not tell", ""},
		{"hostcheck is years old", func(m *machine) { m.listener.Checked = m.listener.Checked.AddDate(3, 0, 0) }, control.Unknown, "update hostcheck", ""},
	})
}
