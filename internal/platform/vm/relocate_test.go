package vm

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestMovedMachineGetsANewSeedAndKeepsItsRecord(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		const moved = "192.0.2.21"
		m.start()
		label := m.at(first).Label
		m.edit(first, moved)
		m.edit("prod-1", "renamed")
		m.edit(`auth "cert" \{\}`, "auth \"cert\" {}\nnetwork {\nethernet \"main\" {}\n}")
		s := m.open()
		r := &clusterdir.Run{Dir: m.dir, Provider: s, Access: m, Output: &m.printed}
		locate := func() clusterdir.Location { return must.Get(s.Locate(t.Context(), r)) }
		machine := locate().Machines[0]
		if !slices.Equal(machine.Earlier, []string{first}) || !machine.IsStatic || locate().Machines[1].Earlier != nil {
			t.Fatalf("the machines are %+v", locate().Machines)
		}

		step := must.Get(s.Reseed(r, []clusterdir.Placement{machine}))
		script := m.scriptsOf(step.Do(t.Context()))[0]
		ticket := locate().Tickets[moved]
		m.scriptsOf(step.Do(t.Context()))
		volume := must.Get(m.ReadSecret(scriptsDir + "/" + label + ".iso"))
		must.Get(m.Create(t.Context(), r, Machine{Label: "probe"}, volume))
		if g := m.guests["probe"]; g.ticket() != ticket || g.bootstraps() || !bytes.Contains(volume, []byte(moved+"/24")) {
			t.Errorf("the second seed has the ticket %s instead of %s, or a wrong node.hcl", g.ticket(), ticket)
		}

		must.NoError(t, s.RecordAddresses(r, []clusterdir.Placement{machine}))
		records := must.Get(s.records.read())
		if got := records[moved]; got.Label != label || got.Name != "renamed" || len(records) != 3 || len(locate().Tickets) > 0 {
			t.Errorf("the records are %+v", records)
		}
		if _, err := os.Stat(script); err == nil {
			t.Errorf("%s is left", script)
		}
	})
}

func TestScriptsForANewSeedPassShellcheck(t *testing.T) {
	for _, p := range products {
		hypervisor := scripts{p, clusterdir.Directory(t.TempDir())}
		if !hypervisor.CanReseed() {
			continue
		}
		machine := Machine{Name: "prod-1", Label: "prod-1-abcdef"}
		must.Get(hypervisor.Reseed(t.Context(), &clusterdir.Run{Output: t.Output()}, machine, nil))
		if output, err := exec.Command("shellcheck", hypervisor.path(reseedFile(machine))).CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", p.name, err, output)
		}
	}
}

func TestDeadMachineIsReplacedAtItsNewAddress(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.switchOff(third)
		m.edit(third, "192.0.2.23")
		m.obey(m.scriptsOf(m.up(replacing("prod-3")))...)
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(3)
	})
}
