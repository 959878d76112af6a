package rack

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *site) loseRecords() { must.NoError(s.t, os.RemoveAll(filepath.Join(s.dir, "rack.state"))) }

func (b *box) awaitNode(id string) {
	b.site.t.Helper()
	eventually.Succeeds(b.site.t, "the node "+id, time.Minute, func() error {
		if n := b.node(); n == nil || n.NodeID != id {
			return errors.New("it does not run")
		}
		return nil
	})
}

func TestADiskThatWasMovedToAnotherMachineIsNeitherStartedNorErased(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2)
	must.NoError(t, s.up())
	a, b := s.machines[0], s.machines[1]
	a.Machine.Stop()
	b.Machine.Stop()
	moved := b.content()
	put(t, a.disk(), moved)
	erase := Erasure{Name: "m1", Abandon: true, Confirm: yes}
	wantError(t, s.Erase(t.Context(), erase), "its disk has the node of m2") // by the record
	s.loseRecords()
	wantError(t, s.Erase(t.Context(), erase), "its disk has the node of m2") // by its node.hcl
	wantError(t, s.up("m1"), "its disk has the node of m2")
	if !bytes.Equal(a.content(), moved) || a.Machine.On() {
		t.Error("the disk was changed, or the machine is left on")
	}
	s.Inventory.Machines[0].Config.ClusterName = "other"
	s.Inventory.Machines = s.Inventory.Machines[:1]
	wantError(t, s.Erase(t.Context(), erase), `a node of the cluster "test"`)
}

func TestADiskThatIsLeftOverFromARunningMachineCanBeErased(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2)
	must.NoError(t, s.up("m2"))
	put(t, s.machines[0].disk(), s.machines[1].content())
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Abandon: true, Confirm: yes}))
	if !s.machines[0].empty() {
		t.Error("the disk is not empty")
	}
}

func TestEraseOverwritesADiskWhoseBeginningIsZero(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1)
	b := s.machines[0]
	put(t, b.disk(), append(make([]byte, diskSize/2), bytes.Repeat([]byte("key"), diskSize/6)...))
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Abandon: true, Confirm: yes}))
	if !b.empty() {
		t.Error("the disk is not empty")
	}
}

func TestAMemberReturnsIfItsReplacementCannotFinish(t *testing.T) {
	for want, spoil := range map[string]func(*box, *named){
		"no disk matches": func(b *box, _ *named) { b.keys = `disk = "id:none"` },
		"permission denied": func(_ *box, c *named) {
			c.Before = func(path string) error {
				if strings.Contains(path, "remove-peer") {
					return errors.New("permission denied")
				}
				return nil
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			s, c := newCluster(t)
			b := s.machines[2]
			id := b.node().NodeID
			spoil(b, c)
			s.load()
			wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Replace: true, Confirm: yes}), want)
			b.awaitNode(id)
			b.wantBoots(bmc.HTTP, bmc.HTTP, bmc.Disk)
			if got := s.actions(false); got != "nothing nothing nothing" || len(c.Servers) != 3 {
				t.Errorf("the plan is %q, and the members are %v", got, c.Servers)
			}
		})
	}
}

func TestAnInstallerThatAnotherRunHasStartedForAnotherDiskGetsNoAssignment(t *testing.T) {
	s, v := expecting(t, install.Assignment{Erase: true})
	body, _ := json.Marshal(install.Message{Identity: install.Identity{MACs: []string{testMAC}, UUID: testUUID},
		RootHash: rootHash, Step: install.StepExamined, Finding: &install.Finding{Selector: "id:other"}})
	if s.post("a", body).Erase {
		t.Error("it may erase")
	}
	wantError(t, <-v.ended, "another disk")
}
