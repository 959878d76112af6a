package clusterdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// Fault is a cause, with all nodes that have it.
type Fault struct {
	readiness.Cause
	Nodes []Node
	// IsLocal means that the fault is this computer's, and only shows on the nodes.
	IsLocal bool
	Command string // may be empty
}

// Task returns what a person should do about the fault.
func (f Fault) Task() Task {
	where := List(f.Nodes)
	if f.IsLocal {
		where = "this computer"
	}
	task := Task{Text: fmt.Sprintf("On %s, %s.", where, f.Problem)}
	if f.Remedy != "" {
		task.Text += " Remedy: " + f.Remedy
	}
	if f.Command != "" {
		task.Commands = []string{f.Command}
	}
	return task
}

func (f Fault) String() string {
	task := f.Task()
	if f.Command == "" {
		return task.Text
	}
	return task.Text + " (" + f.Command + ")"
}

// Diagnosis lists the faults of a cluster, the most basic one first. status and up show it before all else.
type Diagnosis []Fault

// Diagnose finds the causes of what is wrong in a view.
func (v View) Diagnose(dir Directory) Diagnosis {
	d := v.clockFaults(dir)
	for _, n := range v.Select(Node.isTooOld) {
		refusal := operator.ErrorOf(n.Err)
		d = d.with(readiness.Cause{Kind: readiness.TooOld, Problem: refusal.Message, Remedy: refusal.Hint}, n)
	}
	for _, n := range v.Select(Node.Answers) {
		if v.IsLeftOut(n) { // Its gate is closed on purpose.
			continue
		}
		if n.IsForeign() { // Whatever else it reports may be the work of that cluster's owner.
			d = append(d, foreignFault(dir, n))
			continue
		}
		for _, cause := range v.causes(n) {
			isUsualStart := cause.Kind == readiness.BadConfiguration && n.Status.AwaitsFirstCertificate()
			if cause.Kind != readiness.WrongClock && !isUsualStart {
				d = d.with(cause, n)
			}
		}
	}
	for i, f := range d {
		switch {
		case f.Cause == falseRemoval:
			d[i].Command = dir.Command("up", "--replace-machine", f.Nodes[0].Name)
		case f.Unit != "":
			d[i].Command = dir.Command("node logs", "--node", f.Nodes[0].Name, "--lines", "100", f.Unit)
		}
	}
	slices.SortStableFunc(d, func(a, b Fault) int { return cmp.Compare(a.Kind, b.Kind) })
	isJoin := func(f Fault) bool { return f.Kind == readiness.FailingJoin }
	if v.hasNothingToJoin(d) {
		return slices.DeleteFunc(d, isJoin)
	}
	return d
}

// hasNothingToJoin reports whether the view shows why no node serves. Joins then fail as a consequence.
func (v View) hasNothingToJoin(d Diagnosis) bool {
	isWaiting := func(n Node) bool {
		bootstraps := slices.ContainsFunc(n.Status.Units, func(u operator.UnitStatus) bool { return u.Name == operator.BootstrapUnit })
		return bootstraps || n.IsSealedOnPurpose() || n.Is(operator.ServerSealed) || n.Is(operator.ServerLeaderless)
	}
	return !v.Serves() && (d.ExplainsOutage() || slices.ContainsFunc(v.Select(Node.Answers), isWaiting))
}

func (d Diagnosis) with(cause readiness.Cause, n Node) Diagnosis {
	i := slices.IndexFunc(d, func(f Fault) bool { return f.Cause == cause })
	if i < 0 {
		return append(d, Fault{Cause: cause, Nodes: []Node{n}})
	}
	d[i].Nodes = append(d[i].Nodes, n)
	return d
}

// Of returns the faults of one node.
func (d Diagnosis) Of(n Node) Diagnosis {
	isNode := func(other Node) bool { return other.Address == n.Address }
	return slices.DeleteFunc(slices.Clone(d), func(f Fault) bool { return !slices.ContainsFunc(f.Nodes, isNode) })
}

// ExplainsOutage reports whether a fault keeps a server out of its cluster.
func (d Diagnosis) ExplainsOutage() bool { return slices.ContainsFunc(d, Fault.explainsOutage) }

func (f Fault) explainsOutage() bool {
	isDown := func(n Node) bool { return n.Is(operator.ServerDown) || n.Is(operator.ServerUnknown) }
	switch f.Kind {
	case readiness.TooOld, readiness.ForeignCluster, readiness.FullDataDisk:
		return true
	case readiness.WrongClock:
		return !f.IsLocal && slices.ContainsFunc(f.Nodes, Node.hasFarOffClock)
	case readiness.FailingJoin:
		return false
	}
	return f.Unit == operator.BootstrapUnit || slices.ContainsFunc(f.Nodes, isDown)
}

// Lines returns one line for each fault.
func (d Diagnosis) Lines() []string {
	var lines []string
	for _, f := range d {
		lines = append(lines, page.Printable(f.String()))
	}
	return lines
}

// HasFullDataDisk reports whether the node's server cannot write, so that an unseal would not last.
func (n Node) HasFullDataDisk() bool { return n.Answers() && readiness.HasFullDataDisk(n.Status) }

// WaitsForLeader reports whether the node's server can only go on when another server is active.
func (n Node) WaitsForLeader() bool {
	return n.Is(operator.ServerLeaderless) || n.Is(operator.ServerUninitialized)
}

func (n Node) isTooOld() bool { return errors.Is(n.Err, feature.ErrTooOld) }

// IsUnreachable reports whether nothing shows that the node runs. A node that refuses this person does run.
func (n Node) IsUnreachable() bool { return !n.Answers() && !nodeclient.MayBeAlive(n.Err) }

// UnreachableHint says what to do if a node does not come back although its machine has been switched on.
func (r *Run) UnreachableHint(ctx context.Context, v View, n Node) string {
	hint := "if " + n.Name + " is lost for good, "
	record, _ := r.Dir.Record() // up and status report a damaged file.
	hasNeverServed := record.ClusterID == ""
	switch {
	case !v.Describes(n):
		hint += r.UpCommand() + " removes it, or says how"
	case r.isHealthyMember(ctx, v, n):
		return "the cluster reports " + n.Name + " as healthy, so check the network from this computer, and the node's operator.clients"
	case v.Serves(), hasNeverServed:
		hint += "run " + r.UpCommand("--replace-machine", n.Name)
	case slices.ContainsFunc(v.Nodes, Node.Answers):
		hint += "replace it when the others serve; if they are too few for that, see imagebuild help lost-quorum"
	default:
		hint = "if all machines are lost for good, see imagebuild help restore"
	}
	if isLab := v.Location.Proxy != ""; isLab {
		return r.Dir.Command("lab heal") + " reconnects a node that was cut off; " + hint
	}
	return hint
}

// healthTime limits how long a hint waits for the cluster's answer.
const healthTime = 10 * time.Second

// isHealthyMember is false if the cluster cannot be asked, which takes an admin's login.
func (r *Run) isHealthyMember(ctx context.Context, v View, n Node) bool {
	if !v.Serves() || !r.IsAdmin() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, healthTime)
	defer cancel()
	login, err := r.Access.Login(ctx, v, AdminLogin)
	if err != nil {
		return false
	}
	defer login.Close()
	state, err := quorum.GetState(ctx, login.Client)
	return err == nil && slices.ContainsFunc(state.Members, func(m quorum.Member) bool {
		host, _, _ := net.SplitHostPort(m.Address)
		return m.Healthy && host == n.Host()
	})
}
