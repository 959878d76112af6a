package lab

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// Status describes the machines and their nodes. It calls observe, which needs a private key, only if a machine is on.
func (l Lab) Status(ctx context.Context, observe func() (clusterdir.View, error)) (Status, error) {
	all, err := l.Machines()
	if err != nil {
		return Status{}, err
	}
	record, err := l.dir.Record()
	if err != nil {
		return Status{}, err
	}
	power, err := l.machines.Status(ctx)
	if err != nil {
		return Status{}, err
	}
	var v clusterdir.View
	if len(power.On) > 0 {
		v, err = observe()
		if err != nil {
			return Status{}, err
		}
	}
	s := Status{Seal: record.Seal, Initialised: record.ClusterID != "" || v.Serves(), Nodes: []NodeStatus{}}
	s.Healthy, s.FailureTolerance = health(v)
	for _, m := range all {
		n := v.NodeAt(m.Address)
		row := NodeStatus{Name: m.Name, State: stateOf(m, n, power), Role: "unknown", Address: m.Address, Console: l.Console(m)}
		if n.Answers() {
			s.Image = n.Status.Image.Name + " " + n.Status.Image.Version
			addNode(&row, n.Status)
			row.API = v.Location.Entrances[fmt.Sprintf("%s:%d", m.Address, portOf(n.Status.APIAddr))]
			row.Report = v.Location.Entrance(m.Address, strconv.Itoa(imagelab.PortTelemetry)) + "/report"
		}
		s.Nodes = append(s.Nodes, row)
	}
	return s, nil
}

func stateOf(m vm.Machine, n clusterdir.Node, power hypervisor.Power) string {
	switch {
	case !slices.Contains(power.On, m.Label):
		return StateOff
	case slices.Contains(power.Cut, m.Label):
		return StateCut
	case !hasBooted(n):
		return StateBooting
	}
	return StateRunning
}

func addNode(row *NodeStatus, s *operator.NodeStatus) {
	row.NodeID = s.NodeID
	row.Role = cmp.Or(s.Server.Role, row.Role)
	if last := cmp.Or(s.Verdict, s.Gate); last != nil {
		row.Verdict = last.Verdict + " at " + last.Stage
	}
	if s.Join != nil {
		row.Join = s.Join.State
	}
}

// health reports whether all nodes serve, and how many more voters may fail.
func health(v clusterdir.View) (healthy bool, tolerance int) {
	serving := v.Select(clusterdir.Node.Serves)
	var voters, votes int
	for _, m := range v.Members() {
		if !m.Voter {
			continue
		}
		voters++
		if slices.ContainsFunc(serving, func(n clusterdir.Node) bool { return n.Status.NodeID == m.NodeID }) {
			votes++
		}
	}
	quorum := voters/2 + 1
	return votes >= quorum && len(serving) == len(v.Nodes), max(votes-quorum, 0)
}
