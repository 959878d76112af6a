//go:build linux

package layouts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// requireOutcome compares the outcome of a check, and looks for a text in its observations and fixes.
func requireOutcome(t *testing.T, d *report.Document, id string, want control.Outcome, says string) {
	t.Helper()
	for _, c := range d.Controls {
		if c.ID != id {
			continue
		}
		var said strings.Builder
		for _, o := range c.Observations {
			fmt.Fprintf(&said, "%s: %s%s\n%s\n", o.Source, o.Got, o.Error, o.Fix)
		}
		if c.Outcome != want || !strings.Contains(said.String(), says) {
			t.Errorf("%s is %s, want %s with %q:\n%s", id, c.Outcome, want, says, &said)
		}
		return
	}
	t.Errorf("the report lacks %s", id)
}

func TestSSHBySocketActivationIsCheckedAndStaysOpen(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	const login = "logs_in lan 203.0.113.2 operator -p 2222"
	const byPassword = " -o PubkeyAuthentication=no"
	m.run("sshd_config 'PermitRootLogin no'; ssh_socket ssh 2222 ''; " + login + byPassword)
	m.paste("network-default-deny", "ssh-hardened", "ssh-absent")
	m.run(login + "; ! " + login + byPassword)
	d := m.verify()
	requireOutcome(t, d, "ssh-absent", control.Fail, "ssh.socket")
	requireOutcome(t, d, "ssh-hardened", control.Pass, "")
	requireOutcome(t, d, "network-default-deny", control.Pass, "")

	m.run("systemctl stop ssh.socket; ssh_socket rescue 2222 '-o PasswordAuthentication=yes'; " + login + byPassword)
	d = m.verify()
	requireOutcome(t, d, "ssh-absent", control.Fail, "rescue.socket")
	requireOutcome(t, d, "ssh-hardened", control.Fail, "remove -o PasswordAuthentication")
}

func TestAShellThroughAnAgentIsALoginAndNoTenant(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	m.run("systemctl stop ssh")
	for agent, worker := range map[string]string{"teleport": "teleport", "amazon-ssm-agent": "ssm-session-worker"} {
		m.run("session " + agent + " " + worker)
		d := m.verify()
		requireOutcome(t, d, "ssh-absent", control.Fail, "stop "+agent)
		requireOutcome(t, d, "tenancy-units-known", control.Pass, "")
		m.run("systemctl stop " + agent)
	}
	requireOutcome(t, m.verify(), "ssh-absent", control.Pass, "")
}

// The fixes are not pasted, because swap and core dumps are settings of the whole machine.
func TestZramAndApport(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), "container", "docker")
	m.run(`shows /proc/swaps 'Filename Type Size Used Priority' '/dev/zram0 partition 4194300 0 100'
		in_sysfs block zram0/backing_dev none
		shows /proc/sys/kernel/core_pattern '|/usr/share/apport/apport -p%p -s%s -c%c -d%d -P%P -u%u -g%g -- %E'
		shows /proc/sys/fs/suid_dumpable 2
		unit apport ExecStart=/bin/true`)
	d := m.verify()
	requireOutcome(t, d, "memory-swap-off", control.Pass, "zram")
	requireOutcome(t, d, "memory-core-dumps-off", control.Fail, "# systemctl disable --now apport.service")
	m.run("in_sysfs block zram0/backing_dev /dev/vdb")
	requireOutcome(t, m.verify(), "memory-swap-off", control.Fail, "/dev/zram0")
}

func TestPodOfTheHelmChartGetsAdviceAndNoCommands(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), "container", "pod")
	m.run("systemctl stop ssh; closed_firewall")
	d := m.verify()
	requireFindings(t, "in a pod", d, `network-default-deny? firewall-outbound? vault-config-immutable vault-privileges-confined tenancy-units-known
		storage-closed tls-certificate-valid tls-headers-strict tls-plaintext-refused tls-versions-new`)
	requireOutcome(t, d, "vault-privileges-confined", control.Fail, "seccompProfile")
	requireOutcome(t, d, "firewall-outbound", control.Unknown, "network policies")
	findings(d, func(id string, o report.Observation) {
		if command.MatchString(o.Fix) {
			t.Errorf("%s has commands, which the pod's next start would undo:\n%s", id, o.Fix)
		}
	})
}
