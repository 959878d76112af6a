package clusterstatus

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

func (c *cluster) each(change func(*operator.NodeStatus)) {
	for _, n := range c.Nodes {
		change(n.Status)
	}
}

func TestCauseComesFirstWithoutItsConsequences(t *testing.T) {
	const tenDays = 240 * time.Hour
	sealed := operator.ServerStatus{State: operator.ServerSealed, Unseal: &operator.UnsealStatus{Required: 2}}
	fill := func(s *operator.NodeStatus) {
		s.Disks = []operator.Disk{{Name: "data", Size: 1 << 30}}
		s.Server.State = operator.ServerLeaderless
	}
	for name, test := range map[string]struct {
		change         func(*cluster)
		first, dropped string // patterns
	}{
		"bootstrap": {func(c *cluster) {
			c.each(func(s *operator.NodeStatus) {
				s.Server.State = operator.ServerUninitialized
				s.Join = &operator.JoinStatus{State: "failed", Reason: "no member found"}
			})
			c.Nodes[1].Status.Units = []operator.UnitStatus{{Name: operator.BootstrapUnit, Restarting: true, Error: "no bucket"}}
		}, "On b, hostcheck-bootstrap.service keeps failing: no bucket", "no member found|to be initialised"},
		"server": {func(c *cluster) {
			c.each(func(s *operator.NodeStatus) { s.Server.State = operator.ServerLeaderless })
			c.Nodes[2].Status.Server.State = operator.ServerDown
			c.Nodes[2].Status.Units = []operator.UnitStatus{{Name: "vault.service", Restarting: true, Error: "no KMS"}}
		}, "On c, vault.service keeps failing: no KMS", "recover-quorum|leaderless"},
		"gate": {func(c *cluster) {
			c.Nodes[1].Status.Server = sealed
			c.Nodes[2].Status.GateOpen = false
			c.Nodes[2].Status.Gate = &operator.Verification{Verdict: "fail", Failing: []string{"swap-off"}}
		}, "On c, the gate is closed: swap-off", "swap-off.*swap-off"},
		"join": {func(c *cluster) {
			c.Nodes[2].Status.Join = &operator.JoinStatus{State: "failed", Reason: "port closed", Hint: "open it"}
		}, "port closed. Remedy: open it", "port closed.*port closed"},
		"falsely removed joiner": {func(c *cluster) {
			c.Nodes[2].Status.Server = operator.ServerStatus{State: operator.ServerRemoved, RefusesShares: true}
			c.Nodes[2].Status.Join = &operator.JoinStatus{State: "failed", Reason: "accepts no key share", Hint: "reset it"}
		}, "On c, .*for removed.* --replace-machine c", "reset"},
		"falsely removed member": {func(c *cluster) {
			c.Nodes[2].Status.Server.RefusesShares = true
		}, "On c, .*for removed.* --replace-machine c", "reset"},
		"interrupted start": {func(c *cluster) { c.Nodes[2].Status.Certificate = nil }, "continue the start of c", "Check the power"},
		"new machine": {func(c *cluster) {
			c.Nodes[2].Status.Certificate = nil
			c.Nodes[2].Status.ConfigureError = "the node waits for a certificate for c"
		}, "continue the start of c", "Check the power"},
		"sealed joiner": {func(c *cluster) {
			c.Nodes[2].Status.Server = sealed
			c.Nodes[2].Status.Join = &operator.JoinStatus{State: "unseal", Reason: "the server is sealed"}
		}, "must unseal c", "the join is"},
		"full disks": {func(c *cluster) { c.each(fill) }, "On a, b, c, the data partition is 100% full.*enlarge", "help lost-quorum"},
		"full and sealed": {func(c *cluster) {
			c.each(fill)
			c.Nodes[0].Status.Server = sealed
		}, "data partition", "must unseal"},
		"full audit disk": {func(c *cluster) {
			c.Nodes[1].Status.Disks = []operator.Disk{{Name: "audit", Size: 1 << 30}}
		}, "audit partition.*imagebuild help disk-alerts", "% full.*% full"},
		"node ahead": {func(c *cluster) {
			c.Nodes[1].Status.Time = time.Now().Add(tenDays)
			c.Nodes[1].Status.Clock = &timekeeper.State{}
		}, "On b, the clock is 10 days ahead.*set-clock .* --node b", "clock shows|computer's clock first"},
		"node refuses for its clock": {func(c *cluster) {
			c.silence(1)
			c.Nodes[1].Err = &nodeclient.ClockError{Offset: -tenDays, Refusal: operator.Errorf(operator.Unauthenticated, "", "refused")}
		}, "On b, the clock is 10 days behind", "power"},
		"this computer ahead": {func(c *cluster) {
			c.each(func(s *operator.NodeStatus) {
				s.Time = time.Now().Add(-tenDays)
				s.Clock = &timekeeper.State{Synchronised: true}
			})
		}, "On this computer, the clock is 10 days ahead", "set-clock"},
		"revoked": {func(c *cluster) {
			c.silence(1)
			c.Nodes[1].Err = operator.Errorf(operator.Unauthenticated, "get a new one", "is revoked")
		}, "is revoked.*get a new one", "power|replace-machine"},
		"dead machine": {func(c *cluster) { c.silence(2) }, "--replace-machine c", "help lost-quorum"},
		"dead majority": {func(c *cluster) {
			c.silence(1, 2)
			c.Nodes[0].Status.Server = operator.ServerStatus{State: operator.ServerLeaderless}
		}, "help lost-quorum", "replace-machine"},
	} {
		c := healthyCluster(t)
		test.change(c)
		run := &clusterdir.Run{Dir: c.dir, Provider: c.site, Access: reader{}}
		nodes := &collector{run: run, view: c.View, due: nothingDue, Report: &Report{Time: time.Now(), Cluster: "prod"}}
		nodes.checkNodes(t.Context())
		if len(nodes.Tasks) == 0 || !regexp.MustCompile(test.first).MatchString(fmt.Sprint(nodes.Tasks[0])) {
			t.Errorf("%s: the first task lacks %q: %v", name, test.first, nodes.Tasks)
		}
		if regexp.MustCompile(test.dropped).MatchString(fmt.Sprint(nodes.Tasks)) {
			t.Errorf("%s: the tasks contain %q: %v", name, test.dropped, nodes.Tasks)
		}
	}
}

// sized is a platform whose directory describes another cluster.
type sized struct {
	clusterdir.Provider
	cluster clusterdir.Cluster
}

func (s sized) Cluster() clusterdir.Cluster { return s.cluster }

func TestRestartForAnAuditDeviceIsAdvisedOnlyIfNeededAndSafe(t *testing.T) {
	c := healthyCluster(t)
	c.Nodes[0].Status.Server.State = operator.ServerActive
	c.Nodes[0].Status.Verdict.UnusedAuditDevices = []string{"syslog/"}
	for _, test := range []struct {
		size                              int
		needsHolders, isProven, isAdvised bool
	}{
		{size: 1, isAdvised: true},
		{size: 1, needsHolders: true, isProven: true, isAdvised: true},
		{size: 1, needsHolders: true},
		{size: 2},
	} {
		platform := sized{c.site, clusterdir.Cluster{Size: test.size, NeedsHolders: test.needsHolders}}
		found := &collector{run: &clusterdir.Run{Dir: c.dir, Provider: platform}, view: c.View, due: nothingDue, Report: &Report{}}
		found.adviseAuditRestart(test.isProven)
		if regexp.MustCompile("node restart .* --node a --risk-quorum").MatchString(fmt.Sprint(found.Tasks)) != test.isAdvised {
			t.Errorf("%+v: the tasks are %v", test, found.Tasks)
		}
	}
}

func nothingDue() comparison.Result { return comparison.Result{} }
