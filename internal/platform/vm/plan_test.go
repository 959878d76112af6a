package vm

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

func replacing(names ...string) clusterdir.Options { return clusterdir.Options{Replace: names} }

func TestPlatformSuite(t *testing.T) {
	for hypervisor, automatic := range map[string]bool{"scripts": false, "lab": true} {
		t.Run(hypervisor, func(t *testing.T) {
			platformtest.Run(t, func(t *testing.T) platformtest.Fixture {
				m := newModel(t, libvirt)
				m.automatic = automatic
				m.start()
				v := must.Get(modelCluster{m, m.open()}.Observe(t.Context()))
				return platformtest.Fixture{Run: &clusterdir.Run{Dir: m.dir, Access: m}, View: v,
					Open:   func() clusterdir.Provider { return m.open() },
					Shrink: func() { m.edit(`(?s)machine "prod-2".*`, "") }}
			})
		})
	}
}

func TestAnotherComputerContinuesTheFirstStart(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		m.at(third).off = true
		must.NoError(t, os.RemoveAll(m.dir.Path(clusterdir.OutDir)))
		m.bake()
		if left := m.scriptsOf(m.up(clusterdir.Options{})); len(left) != 1 || !m.at(second).certified {
			t.Fatalf("with one machine off, the scripts are %q", left)
		}

		m.at(third).off = false // It has the seed of the first computer.
		if steps := platformtest.Actions(m.plan(clusterdir.Options{})); len(steps) != 1 || steps[0].NeedsImage {
			t.Errorf("a node that answers needs the steps %+v", steps)
		}
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(3)
		for _, pattern := range []string{TicketFiles, scriptsDir + "/*prod*"} {
			if left := must.Get(filepath.Glob(m.dir.Path(pattern))); left != nil {
				t.Errorf("these files are left: %q", left)
			}
		}
	})
}

func TestFirstStartWaitsWhileAPersonRunsTheScripts(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.attended = true
		steps := m.plan(clusterdir.Options{}).Add
		must.NoError(t, steps[0].Do(t.Context()))
		for line := range strings.Lines(m.printed.String()) {
			if path, isScript := strings.CutPrefix(strings.TrimSpace(line), "sh "); isScript {
				m.obey(path)
			}
		}
		must.NoError(t, steps[1].Do(t.Context()))
		m.requireSettled(3)
	})
}

func TestMachineThatRestartsByItselfIsReported(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.restarts = 2
		requireError(t, m.up(clusterdir.Options{}), "has restarted by itself")
		if printed := m.printed.String(); strings.Count(printed, "prod-1: the machine has restarted by itself") != 1 {
			t.Error(printed)
		}
	})
}

func TestWaitForAMachineQuotesItsConsole(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.restarts = 2
		steps := platformtest.Actions(m.plan(clusterdir.Options{}))
		must.NoError(t, steps[0].Do(t.Context()))
		stop := m.display.Start()
		err := steps[1].Do(t.Context())
		stop()
		requireError(t, err, "has not started")
		if printed := m.printed.String(); !strings.Contains(printed, "(30s) prod-1 is booting: Mounting /var\n") {
			t.Error(printed)
		}
	})
}

func TestConsoleIsQuotedWhileANodeStartsWithItsCertificate(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.startTime = 45 * time.Second
		steps := platformtest.Actions(m.plan(clusterdir.Options{}))
		must.NoError(t, steps[0].Do(t.Context()))
		stop := m.display.Start()
		err := steps[1].Do(t.Context())
		stop()
		must.NoError(t, err)
		if printed := m.printed.String(); !strings.Contains(printed, "prod-1 is booting: Mounting /var\n") {
			t.Error(printed)
		}
	})
}

func TestLateNodeIsSignedWhileTheOthersStart(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.startTime = 3 * time.Minute // longer than the run's time limit
		steps := platformtest.Actions(m.plan(clusterdir.Options{}))
		must.NoError(t, steps[0].Do(t.Context()))
		began := time.Now()
		for _, late := range []string{second, third} {
			m.at(late).answersFrom = began.Add(10 * time.Second)
		}
		must.NoError(t, steps[1].Do(t.Context()))
		if took := time.Since(began); took > 4*time.Minute {
			t.Errorf("the nodes have started after %s on the simulated clock", took)
		}
		m.requireSettled(3)
	})
}

func TestSeedIsGoodForOnlyOneStart(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.at(first).certified = false // Somebody has given the machine a new disk.
		must.NoError(t, m.up(clusterdir.Options{}))
		if m.at(first).certified {
			t.Error("the ticket was accepted again")
		}
	})
}

func TestNodeWithAnUnknownTicketBlocksThePlan(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		must.NoError(t, os.Remove(m.dir.Path(recordsFile)))
		requireError(t, m.up(clusterdir.Options{}), "does not know answers at the address of prod-1")
	})
}

func TestUnusedFoundersSeedGetsNoCertificateOnceAClusterExists(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		must.NoError(t, m.dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
		requireError(t, m.up(clusterdir.Options{}), "was written for a bootstrap")
	})
}

func TestSilentMemberIsNotMissing(t *testing.T) {
	for name, c := range map[string]struct {
		lost   string
		silent []string
	}{
		"the members name it":    {recordsFile, []string{third}},
		"the cluster has an id":  {recordsFile, []string{first, second, third}},
		"its start was recorded": {clusterdir.RecordFile, []string{first, second, third}},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(t *testing.T, m *model) {
				m.start()
				m.switchOff(c.silent...)
				must.NoError(t, os.Remove(m.dir.Path(c.lost)))
				if work := m.plan(clusterdir.Options{}); len(platformtest.Actions(work)) > 0 || len(work.Warnings) != len(c.silent) {
					t.Errorf("the work is %+v", work)
				}
			})
		})
	}
}

func TestReplacementOfTheFounderCanBeRepeatedUntilItIsDone(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		old := m.at(first)
		scripts := m.scriptsOf(m.up(replacing("prod-1")))
		if again := m.scriptsOf(m.up(replacing("prod-1"))); !slices.Equal(scripts, again) || m.raft.Server(first) != nil {
			t.Fatalf("the scripts are %q and then %q, and the members %v", scripts, again, m.raft.Servers)
		}
		m.obey(scripts...)
		m.obey(scripts[0]) // The second destruction must not hit the successor.
		must.NoError(t, m.up(replacing("prod-1")))
		m.requireSettled(3)
		if m.at(first) == old {
			t.Error("the machine is still the same")
		}
	})
}

func TestMemberThatTheClusterNeedsKeepsItsMachine(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.switchOff(second)
		requireError(t, m.up(replacing("prod-2", "prod-3")), "one at a time")
		requireError(t, m.up(replacing("prod-3")), "its machine is untouched")
		m.requireSettled(3)
		m.edit(`(?s)machine "prod-3".*`, "")
		requireError(t, m.up(clusterdir.Options{}), "its machine is untouched")
	})
}

func TestClusterShrinksAndGrowsWithItsInventory(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		whole := must.Get(m.ReadSecret("libvirt.hcl"))
		m.edit(`(?s)machine "prod-2".*`, "")
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(1)
		requireError(t, m.up(replacing("prod-1")), "is the only machine")
		must.NoError(t, m.WriteSecret("libvirt.hcl", whole))
		m.start()
	})
}

func TestEditsOfAMachineRemoveNoMember(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.edit("prod-3", "renamed")
		m.requireSettled(3)
		m.edit(third, "192.0.2.14")
		m.edit(`:03"`, `:33"`)
		m.edit("renamed", "prod-3")
		requireError(t, m.up(clusterdir.Options{}), "does not fit the block at 192.0.2.14")
		m.edit(`:02"`, `:22"`)
		requireError(t, m.up(clusterdir.Options{}), "prod-2 was created with the MAC address")
		must.NoError(t, os.Remove(m.dir.Path(recordsFile)))
		requireError(t, m.up(clusterdir.Options{}), "describes the member at "+third)
	})
}

func TestAddressCanBeCorrectedBeforeTheFirstStart(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		m.edit(third, "192.0.2.14")
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(3)
	})
}

func TestNameThatTheCACannotSignIsFoundBeforeAnySeed(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.edit("example.net", "strongroom.invalid")
		requireError(t, m.up(clusterdir.Options{}), "vault.strongroom.invalid")
	})
}

func TestRestoreGivesUpOnlyNamedMachinesAndStartsOne(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.switchOff(first, second, third)
		m.raft = nil
		wishes := clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2"}}
		requireError(t, m.up(wishes), "add --replace-machine prod-3")
		wishes.Replace = append(wishes.Replace, "prod-3")
		m.obey(m.scriptsOf(m.up(wishes))...)
		must.NoError(t, m.up(wishes))
		must.NoError(t, m.up(wishes))
		g := m.at(first)
		if len(m.guests) != 1 || !g.certified || bytes.Contains(g.files[seed.Config], []byte("hide_uninitialised")) {
			t.Fatalf("there are %d machines, and the first has this node.hcl:\n%s", len(m.guests), g.files[seed.Config])
		}
		m.raft = quorumtest.New(first)
		m.start()
	})
}

func TestHypervisorThatCanBeAskedNeedsNoPerson(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		must.NoError(t, m.up(replacing("prod-2")))
		for _, g := range m.guests {
			g.off = true
		}
		if work := m.plan(clusterdir.Options{}); len(work.PowerOn) != 3 || len(work.Add) > 0 {
			t.Fatalf("after a power cut, the work is %+v", work)
		}
		m.start()

		delete(m.guests, m.at(third).Label)
		requireError(t, m.up(clusterdir.Options{}), "the machine of prod-3 is gone")
		must.NoError(t, m.up(replacing("prod-3")))
		m.requireSettled(3)

		clear(m.guests)
		m.raft = nil
		if err := m.up(clusterdir.Options{}); !errors.Is(err, reconcile.ErrLost) {
			t.Fatalf("without machines: %v", err)
		}
		must.NoError(t, m.up(clusterdir.Options{Restore: "archive"}))
		m.raft = quorumtest.New(first)
		m.start()
	})
}

func TestInventoryThatIsEditedDuringARunIsNotTakenForApplied(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.plan(clusterdir.Options{})
		m.edit("prod-3", "renamed")
		_, err := m.opened.List(t.Context(), &clusterdir.Run{Dir: m.dir}, clusterdir.View{}, clusterdir.Image{})
		requireError(t, err, "has changed since this command began")
	})
}

func TestMachineIsReplacedWhileAnotherIsGone(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		delete(m.guests, m.at(second).Label) // The model keeps its quorum, as five nodes would.
		delete(m.guests, m.at(third).Label)
		if work := m.plan(replacing("prod-2", "prod-3")); work.Repairs || len(work.Replace) > 0 {
			t.Error("two machines are replaced at once")
		}
		work := m.plan(replacing("prod-2"))
		if !work.Repairs {
			t.Fatal("the other machine blocks the replacement")
		}
		for _, s := range work.Replace {
			must.NoError(t, s.Do(t.Context()))
		}
		must.NoError(t, m.up(replacing("prod-3")))
		m.requireSettled(3)
	})
}

func TestSuccessorWhoseTicketIsLostCanBeReplaced(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.obey(m.scriptsOf(m.up(replacing("prod-3")))[0])
		must.NoError(t, os.Remove(must.Get(filepath.Glob(m.dir.Path(TicketFiles)))[0]))
		requireError(t, m.up(clusterdir.Options{}), "--replace-machine prod-3")
		m.obey(m.scriptsOf(m.up(replacing("prod-3")))...)
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(3)
	})
}

// beginRestore loses a cluster, and starts the machine for its restore.
func (m *model) beginRestore() clusterdir.Options {
	m.automatic = true
	m.start()
	m.switchOff(first, second, third)
	m.raft = nil
	wishes := clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2", "prod-3"}}
	must.NoError(m.t, m.up(wishes))
	return wishes
}

func TestRepeatedRestoreKeepsItsSilentMachine(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		wishes := m.beginRestore()
		must.NoError(t, m.WriteSecret(backups.ProgressFile, nil))
		restoring := m.at(first)
		restoring.off = true
		must.NoError(t, m.up(wishes))
		if m.at(first) != restoring || restoring.off {
			t.Error("the machine was destroyed, or is still off")
		}
	})
}

func TestLaterRestoreReplacesTheMachineOfAnEarlierOne(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		wishes := m.beginRestore()
		earlier := m.at(first)
		earlier.files[seed.Config] = m.opened.Written.Machines[0].NodeHCL // It was reloaded, and later reset.
		must.NoError(t, m.up(wishes))
		if m.at(first) == earlier {
			t.Error("the restore goes to a node that hides its empty server")
		}
	})
}

func FuzzRecords(f *testing.F) {
	for _, machine := range []string{`{"label":"a-1"}`, `{"label":"../a"}`, `{"predecessor":{"label":"../a"}}`} {
		f.Add([]byte(`{"schema":"` + recordSchema + `","machines":[` + machine + `]}`))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		all, _ := parseRecords(content)
		for _, r := range all {
			if labels := r.Label + cmp.Or(r.Predecessor, &Machine{}).Label; strings.ContainsAny(labels, "./$ \n") {
				t.Errorf("accepted the labels %q", labels)
			}
		}
	})
}
