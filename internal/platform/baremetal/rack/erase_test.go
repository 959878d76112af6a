package rack

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func yes(string) error { return nil }

// named is a cluster that also reports its name.
type named struct {
	*quorumtest.Cluster
	name string
}

func (c *named) Read(ctx context.Context, path string, out any) error {
	if path == "sys/seal-status" {
		return json.Unmarshal([]byte(`{"cluster_name": "`+c.name+`"}`), out)
	}
	return c.Cluster.Read(ctx, path, out)
}

// newCluster returns three installed machines, of which the first is active.
func newCluster(t *testing.T) (*site, *named) {
	s := newSite(t, 3)
	must.NoError(t, s.up())
	return s, s.formCluster()
}

func TestReplaceStopsTheActiveMemberAfterItsStepDownAndRemovesItBeforeItErases(t *testing.T) {
	t.Parallel() // The cluster's roll call takes seconds.
	s, c := newCluster(t)
	b := s.machines[0]
	old, before := b.node().NodeID, b.content()
	c.After = func(path string) error {
		if b.node() == nil && c.Active == old {
			t.Errorf("at %s the active member is off", path)
		}
		examined := len(b.targets()) == 2 && bytes.Equal(before, b.content())
		if path == "sys/storage/raft/remove-peer "+old && !examined {
			t.Error("at the removal, the installer has not started, or has changed the disk")
		}
		return nil
	}
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Replace: true, Confirm: yes}))
	if c.Server(old) != nil || len(c.Servers) != 2 || b.node().NodeID == old {
		t.Errorf("the members are %v, and the node is %s", c.Servers, b.node().NodeID)
	}
	if got := s.actions(false); got != "nothing nothing nothing" {
		t.Errorf("the plan afterwards is %q", got)
	}
}

func TestNewHardwareTakesThePlaceOfADeadMemberOnlyByReplace(t *testing.T) {
	t.Parallel()
	s, c := newCluster(t)
	old := s.machines[2].node().NodeID
	s.machines[2].Machine.Stop()
	c.Server(old).Dies = time.Now().Add(-30 * time.Second)
	s.machines[2] = s.newBox("m3", 99, bmctest.Options{})
	s.load()
	wantError(t, s.up(), "m3: its secrets went to the machine with the MAC address 52:54:00:00:01:03")
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m3", Replace: true, Confirm: yes}))
	if c.Server(old) != nil || s.machines[2].node() == nil {
		t.Errorf("the members are %v", c.Servers)
	}
}

func TestEraseChangesNothingWithoutConsent(t *testing.T) {
	s, c := newCluster(t)
	b := s.machines[1]
	before, servers := b.content(), c.Servers
	erase := func(confirm func(string) error) error {
		return s.Erase(t.Context(), Erasure{Name: "m2", Confirm: confirm})
	}

	wantError(t, erase(func(description string) error { return errors.New("no: " + description) }),
		"no: This destroys", "is removed from the cluster test")
	c.name = "other"
	wantError(t, erase(yes), `belongs to the cluster "other"`)
	c.name, c.Servers = "test", servers[:1]
	wantError(t, erase(yes), "the server does not list it")
	c.Servers, c.KeyStatus = servers, 403
	wantError(t, erase(yes), "policy of a rollout")
	c.KeyStatus = 0
	wantError(t, erase(func(string) error { // Another member dies while the operator reads the question.
		c.Servers[2].Dies = time.Now().Add(-30 * time.Second)
		return nil
	}), "has no quorum", "--abandon")
	s.Guard = guardOf(s.Rack, func() (quorum.API, error) { return nil, errors.New("no token") })
	wantError(t, erase(yes), "no token", "--abandon")

	if len(c.Servers) != 3 || !bytes.Equal(before, b.content()) || b.node() == nil {
		t.Error("the member, its disk or its power was touched")
	}
	b.Machine.Stop()
	must.NoError(t, s.up())
	b.wantBoots(bmc.HTTP, bmc.Disk) // No one-time boot was left behind.
}

func TestAnInterruptedEraseIsFinishedByTheSameCommand(t *testing.T) {
	s := newSite(t, 1)
	must.NoError(t, s.up())
	b := s.machines[0]
	reached, _ := b.holdAt("erasing the disk")
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		<-reached
		interrupt()
	}()
	wantError(t, s.Erase(ctx, Erasure{Name: "m1", Abandon: true, Confirm: yes}), "canceled")
	wantError(t, s.up(), "erasing its disk has not finished")
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Confirm: yes})) // It has left, so no cluster is needed.
	if !b.empty() || b.Machine.On() {
		t.Errorf("the disk is empty: %t; the machine is on: %t", b.empty(), b.Machine.On())
	}
	must.NoError(t, s.up())
}
