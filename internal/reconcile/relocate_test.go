package reconcile

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

const newConfig = "the node.hcl for the new address"

type movableNodes struct {
	threeNodes
	platform.Relocator
	canReseed bool
}

func (movableNodes) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	return []byte(newConfig), nil
}

func (s movableNodes) Reseed(*clusterdir.Run, []clusterdir.Placement) (clusterdir.Step, error) {
	if !s.canReseed {
		return clusterdir.Step{}, errors.New("no seed")
	}
	return named("Reseed")[0], nil
}

// relocationOf returns that of a node in a stage. The node's address is its name, also once it has arrived.
func relocationOf(n clusterdir.Node, stage string) clusterdir.Relocation {
	m := clusterdir.Relocation{Node: n, Placement: clusterdir.Placement{Name: n.Name, Address: n.Name, IsStatic: true, Earlier: []string{"old"}}}
	switch stage {
	case "waits", "obstructed":
		m.Address = "new"
		m.IsObstructed = stage == "obstructed"
	case "configured", "known":
		n.Status.ConfigDigest = node.Digest([]byte(newConfig))
		m.IsKnown = stage == "known"
	}
	return m
}

func TestRelocationStopsNoMoreThanItMust(t *testing.T) {
	const serving, down = "active standby standby", "sealed sealed sealed"
	for name, c := range map[string]struct {
		servers, stages, want string
		isRack, isStale       bool
	}{
		"one of three":            {servers: serving, stages: "- waits -", want: "Take STOP:b Let:b Record Wait"},
		"all, the active last":    {servers: serving, stages: "waits waits waits", want: "Take STOP:b STOP:c STOP:a RESTART:abc Record Wait"},
		"a majority":              {servers: serving, stages: "- waits waits", want: "Take Have:a STOP:b STOP:c RESTART:abc Record Wait"},
		"all have moved":          {servers: down, stages: "arrived arrived arrived", want: "STOP:a STOP:b STOP:c RESTART:abc Record Wait"},
		"an interrupted run":      {servers: down, stages: "configured arrived waits", want: "STOP:b STOP:c RESTART:abc Record Wait"},
		"a move was taken back":   {servers: "active standby sealed", stages: "- - known", want: "Start:c Record Wait"},
		"only records are left":   {servers: serving, stages: "known known known", want: "Record"},
		"one needs a seed":        {servers: "active standby silent", stages: "- - arrived", want: "Reseed:c Wait STOP:c Let:c Record Wait"},
		"the seed comes first":    {servers: "active standby silent", stages: "waits waits arrived", want: "Take Reseed:c Wait STOP:c STOP:b STOP:a RESTART:abc Record Wait"},
		"a rack has no new seeds": {servers: "active standby silent", stages: "waits waits arrived", isRack: true, want: "no seed"},
		"a rack prepares others":  {servers: "sealed sealed silent", stages: "arrived configured arrived", isRack: true, want: "STOP:a no seed"},
		"another member is down":  {servers: "active standby silent", stages: "- waits -", want: "no answer from c"},
		"the address is taken":    {servers: serving, stages: "- obstructed waits", want: "b cannot get the address"},
		"the copy is outdated":    {servers: serving, stages: "- waits -", isStale: true, want: "outdated"},
	} {
		u := newUp(t, "alice")
		u.Provider = movableNodes{canReseed: !c.isRack}
		v := viewOf(strings.Fields(c.servers)...)
		for i, stage := range strings.Fields(c.stages) {
			v.Location.Machines = append(v.Location.Machines, clusterdir.Placement{Name: v.Nodes[i].Name})
			if stage != "-" {
				v.Relocations = append(v.Relocations, relocationOf(v.Nodes[i], stage))
			}
		}
		p := u.plannerFor(v)
		p.due.Relocation = comparison.RelocationOf(t.Context(), u.Run, v)
		if c.isStale {
			p.stale = errors.New("outdated")
		}
		made := u.plan(p)
		var words []string
		for _, a := range made.actions {
			words = append(words, strings.TrimSuffix(strings.Fields(a.Title)[0]+":"+strings.Join(a.Stops, ""), ":"))
		}
		steps := strings.Join(words, " ")
		reason, beginsAsWanted := strings.CutPrefix(c.want, steps)
		if !beginsAsWanted || (reason == "") != (made.blocked == nil) || reason != "" && !strings.Contains(hints.Line(made.blocked), strings.TrimSpace(reason)) {
			t.Errorf("%s: the plan is %q with the obstacle %v, want %q", name, steps, made.blocked, c.want)
		}
		announcesOutage := strings.Contains(strings.Join(made.warnings, ""), "STOPS SERVING")
		if announcesOutage != (v.Serves() && strings.Contains(steps, "RESTART")) {
			t.Errorf("%s: the warnings are %q", name, made.warnings)
		}
	}
}
