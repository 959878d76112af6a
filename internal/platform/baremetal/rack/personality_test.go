package rack

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// impatientWithHTTPBoot keeps the test short if the firmware ignores HTTP boot.
func impatientWithHTTPBoot(b bootMethod) time.Duration {
	if b.id == "http" {
		return time.Millisecond
	}
	return time.Minute
}

// formCluster makes members of the running nodes.
func (s *site) formCluster() *named {
	var ids []string
	for _, b := range s.machines {
		ids = append(ids, b.node().NodeID)
	}
	c := &named{quorumtest.New(ids...), "test"}
	s.Guard = guardOf(s.Rack, func() (quorum.API, error) { return c, nil })
	return c
}

func TestUpReplaceAndEraseWorkWithEachVendor(t *testing.T) {
	t.Parallel()
	var group sync.WaitGroup // They mostly wait, so the limit on parallel tests should not apply.
	for _, p := range bmc.Personalities {
		group.Go(func() { t.Run(p.Name, func(t *testing.T) { upReplaceAndErase(t, p) }) })
	}
	group.Wait()
}

func upReplaceAndErase(t *testing.T, p bmc.Personality) {
	s := newSite(t, 3, bmctest.Options{}, bmctest.Options{Personality: p})
	must.NoError(t, s.up("m1", "m3"))
	s.patience = impatientWithHTTPBoot
	must.NoError(t, s.up())
	b := s.machines[1]
	old := b.node().NodeID
	boots := b.targets()
	detours := strings.Count(s.said.String(), "cannot use")

	c := s.formCluster()
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m2", Replace: true, Confirm: yes}))
	if c.Server(old) != nil || b.node().NodeID == old {
		t.Error("the old member has survived the replacement")
	}
	c = s.formCluster()
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m2", Confirm: yes}))
	if !b.empty() || b.Machine.On() || len(c.Servers) != 2 {
		t.Error("the machine is not erased, off and removed")
	}

	must.NoError(t, s.up())
	b.wantBoots(append(boots, bmc.CD, bmc.CD, bmc.CD)...)
	if strings.Count(s.said.String(), "cannot use") != detours {
		t.Error("a method that had failed was tried again")
	}
	if b.Machine.Medium() != "" || b.Sessions() != 0 || b.RefusedLogins() != 0 || strings.Contains(s.said.String(), "warning") {
		t.Error("the BMC was not left in order")
	}
}
