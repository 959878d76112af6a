package unmanaged_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

// describe writes what was found of a server: product, unit, container, configuration, storage.
func describe(s *unmanaged.Server) string {
	kind, dir := s.Storage()
	state := "runs"
	if s.PID == 0 {
		state = "stopped"
	}
	return fmt.Sprintf("%s %s %q %q %s %s %s", s.Product.ID, state, s.Unit, s.Container, strings.Join(s.Paths, ","), kind, dir)
}

func TestFind(t *testing.T) {
	const usual = `vault runs "vault.service" "" /etc/vault.d/vault.hcl raft /opt/vault/data`
	const stopped = `vault stopped "vault.service" "" /etc/vault.d/vault.hcl raft /opt/vault/data`
	stoppedWith := func(command string) func(*machine) {
		return both(stoppedServer, func(m *machine) { m.unit["ExecStart"] = "[[" + command + ",false]]" })
	}
	arguments := func(line string) func(*machine) {
		return func(m *machine) { m.process.Arguments = strings.Fields(line) }
	}
	for _, c := range []struct {
		name string
		make func(*machine)
		want []string
	}{
		{"package", func(*machine) {}, []string{usual}},
		{"separate value, two hyphens", arguments("vault server --config /etc/vault.d/vault.hcl"), []string{usual}},
		{"zip", func(m *machine) {
			m.process.Name = "vault-2.2.0"
			m.process.Arguments = strings.Fields("/usr/local/bin/vault-2.2.0 server -log-level=warn -config=/etc/vault.d/vault.hcl")
		}, []string{usual}},
		{"unit with another name", func(m *machine) { m.process.ControlGroup, m.unit = "/system.slice/secrets.service", nil },
			[]string{`vault runs "secrets.service" "" /etc/vault.d/vault.hcl raft /opt/vault/data`}},
		{"instance of a template", func(m *machine) {
			m.process.ControlGroup, m.unit = "/system.slice/system-vault.slice/vault@eu.service", nil
		},
			[]string{`vault runs "vault@eu.service" "" /etc/vault.d/vault.hcl raft /opt/vault/data`}},
		{"directory", arguments("vault server -config=/etc/vault.d/"), []string{`vault runs "vault.service" "" /etc/vault.d raft /opt/vault/data`}},
		{"two paths", both(arguments("vault server -config=/etc/vault.d/vault.hcl -config=/srv/s.json"), func(m *machine) { m.File("/srv/s.json", `{"storage":{"file":{"path":"/srv/data"}}}`) }),
			[]string{`vault runs "vault.service" "" /etc/vault.d/vault.hcl,/srv/s.json file /srv/data`}},
		{"JSON", func(m *machine) { m.config = `{"backend": {"consul": {"address": "127.0.0.1:8500"}}}` }, []string{`vault runs "vault.service" "" /etc/vault.d/vault.hcl consul `}},
		{"relative path", both(arguments("./vault server -config vault.hcl"), func(m *machine) { m.Symlink("/proc/700/cwd", "/etc/vault.d") }), []string{usual}},
		{"relative path of the storage", both(configured("/opt/vault/data", "data"), func(m *machine) { m.Symlink("/proc/700/cwd", "/opt/vault") }), []string{usual}},
		{"OpenBao", func(m *machine) {
			m.process.Name, m.process.ControlGroup, m.unit = "bao", "/system.slice/openbao.service", nil
			m.process.Arguments = strings.Fields("/usr/bin/bao server -config=/etc/openbao/openbao.hcl")
			m.File("/etc/openbao/openbao.hcl", `storage "pebbledb" { path = "/opt/openbao/data" }`)
		}, []string{`openbao runs "openbao.service" "" /etc/openbao/openbao.hcl pebbledb /opt/openbao/data`}},
		{"stopped", stoppedServer, []string{`vault stopped "vault.service" "" /etc/vault.d/vault.hcl raft /opt/vault/data`}},
		{"stopped, with another name", both(stoppedServer, func(m *machine) {
			m.SetUnits(host.UnitStatus{Name: "my-vault.service"}).SetUnit(host.Unit{Name: "my-vault.service", ActiveState: "failed", Properties: m.unit})
			m.unit = nil
		}), []string{`vault stopped "my-vault.service" "" /etc/vault.d/vault.hcl raft /opt/vault/data`}},
		{"wrapped by Nix", func(m *machine) {
			m.process.Name = ".vault-wrapped"
			m.SetExecutable(pid, host.Executable{Path: "/nix/store/x/bin/.vault-wrapped"}, "")
		}, []string{usual}},
		{"started through a link with another name", both(arguments("secrets server -config=/etc/vault.d/vault.hcl"), func(m *machine) {
			m.process.Name = "secrets"
			m.Symlink("/proc/700/exe", "/usr/bin/vault")
		}), []string{usual}},
		{"OpenBao behind a link named vault", func(m *machine) { m.SetExecutable(pid, host.Executable{Path: "/usr/bin/bao"}, "") },
			[]string{strings.Replace(usual, "vault", "openbao", 1)}},
		{"started by cron", func(m *machine) { m.process.ControlGroup = "/system.slice/cron.service" },
			[]string{strings.Replace(usual, "vault.service", "", 1)}},
		{"stopped, behind a shell", stoppedWith(`"/bin/sh",["sh","-c","cd /; exec vault server -config=/etc/vault.d/vault.hcl >>/log 2>&1"]`), []string{stopped}},
		{"stopped, behind a program", stoppedWith(`"/usr/bin/env",["env","A=b","vault","server","-config","/etc/vault.d/vault.hcl"]`), []string{stopped}},
		{"stopped, behind a script", both(stoppedWith(`"/opt/start",["/opt/start"]`), func(m *machine) {
			m.File("/opt/start", "#!/bin/sh\n# vault server -dev\necho vault server starts\nDIR=/etc/vault.d\nexec vault server \\\n  -config=\"${DIR}/vault.hcl\"\n")
		}), []string{stopped}},
		{"stopped, with options in a variable", both(stoppedWith(`"/usr/bin/vault",["vault","server","$OPTIONS"]`),
			withEnvironmentFile(`OPTIONS="-log-level=warn -config=/etc/vault.d/vault.hcl"`)), []string{stopped}},
		{"stopped, in a unit that systemd has not loaded", both(stoppedServer, func(m *machine) {
			m.File("/etc/systemd/system/secrets.service", "ExecStart=/usr/bin/vault server").
				SetUnit(host.Unit{Name: "secrets.service", ActiveState: "inactive", Properties: m.unit})
			m.unit = nil
		}), []string{strings.Replace(stopped, "vault.service", "secrets.service", 1)}},
		{"stopped, under supervisord", both(noServer, func(m *machine) {
			m.File("/etc/supervisor/conf.d/a.conf", "[program:a]\ncommand = /usr/bin/vault server -config /etc/vault.d/vault.hcl\n")
		}), []string{strings.Replace(stopped, "vault.service", "", 1)}},
		{"another program with a command named server", both(arguments("aws-vault server"), func(m *machine) {
			m.SetExecutable(pid, host.Executable{Path: "/usr/bin/aws-vault"}, "")
		}), nil},
		{"agent", arguments("vault agent -config=/etc/vault.d/vault.hcl"), nil},
		{"client with an argument named server", both(arguments("vault kv get secret server"), func(m *machine) { m.unit = nil }), nil},
		{"dev mode", arguments("vault server -dev"), []string{`vault runs "vault.service" ""   `}},
		{"two", func(m *machine) {
			second := m.process
			second.PID, second.ControlGroup = 701, "/system.slice/vault-test.service"
			m.SetProcess(second)
			m.others = append(m.others, host.ProcessSummary{PID: 701, Name: "vault"})
		}, []string{strings.Replace(usual, "vault.service", "vault-test.service", 1), usual}},
		{"none", noServer, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := hardened()
			c.make(m)
			found := unmanaged.Find(context.Background(), m.host(t))
			var got []string
			for _, s := range found.Servers {
				got = append(got, describe(s))
			}
			if found.Err != nil || !slices.Equal(got, c.want) {
				t.Errorf("got  %q\nwant %q, %v", got, c.want, found.Err)
			}
		})
	}
}
