package clusterdir

import (
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// farOff is the difference between two clocks from which the certificates of the one are not valid by the other.
const farOff = 24 * time.Hour

// clockOffset returns by how much the node's clock is ahead of this computer's. It is 0 if that is unknown.
func (n Node) clockOffset() time.Duration {
	if n.Answers() {
		return n.Status.ClockOffset()
	}
	if refusal, statesTime := errors.AsType[*nodeclient.ClockError](n.Err); statesTime {
		return refusal.Offset
	}
	return 0
}

func (n Node) clockDiffers() bool { return n.clockOffset().Abs() > operator.ClockTolerance }

func (n Node) hasFarOffClock() bool { return n.clockOffset().Abs() > farOff }

// keepsTime reports whether the node can correct its clock.
func (n Node) keepsTime() bool { return n.Answers() && n.Status.Clock != nil }

func (n Node) hasTimeServer() bool { return n.keepsTime() && n.Status.Clock.Synchronised }

// IsCorrectingClock reports whether the node has lost the time, and is about to take it from a member or from this computer.
func (n Node) IsCorrectingClock() bool {
	return n.keepsTime() && n.Status.Clock.Estimated && n.clockOffset() < -operator.ClockTolerance
}

// clockFaults blames this computer if no node agrees with it, and a node that follows a time server disagrees.
func (v View) clockFaults(dir Directory) Diagnosis {
	differing := v.Select(Node.clockDiffers)
	isConfirmed := slices.ContainsFunc(v.Nodes, func(n Node) bool { return n.Answers() && !n.clockDiffers() })
	if i := slices.IndexFunc(differing, Node.hasTimeServer); i >= 0 && !isConfirmed {
		cause := readiness.Cause{Kind: readiness.WrongClock, Remedy: "correct this computer's clock",
			Problem: "the clock is " + readiness.DescribeOffset(-differing[i].clockOffset()) + " the nodes' time server"}
		return Diagnosis{{Cause: cause, Nodes: differing, IsLocal: true}}
	}
	var d Diagnosis
	for _, n := range differing {
		cause := readiness.ClockCause(n.clockOffset())
		cause.Remedy = n.clockRemedy() + ": " + nodeclient.ClockGuide
		if !isConfirmed {
			cause.Remedy = "check this computer's clock first; if it is right, " + cause.Remedy
		}
		d = d.with(cause, n)
	}
	for i, f := range d {
		if f.Nodes[0].mayTakeTime() {
			d[i].Command = setClockCommand(dir, f.Nodes)
		}
	}
	return d
}

// mayTakeTime includes a node that refuses this person, because it still admits an admin.
func (n Node) mayTakeTime() bool { return !n.Answers() || (n.keepsTime() && !n.hasTimeServer()) }

func (n Node) clockRemedy() string {
	switch {
	case n.mayTakeTime():
		return "an admin must set the node's clock"
	case n.hasTimeServer():
		return "correct the node's time server"
	}
	return "let the node reach a time server, or set the clock in its firmware or on its host"
}

func setClockCommand(dir Directory, nodes []Node) string {
	var flags []string
	for _, n := range nodes {
		flags = append(flags, "--node", n.Name)
	}
	return dir.Command("node set-clock", flags...)
}

// CheckOwnClock returns an error if all nodes that answer are far from this computer's time. Certificates and records that
// it made could then have wrong dates.
func (v View) CheckOwnClock() error {
	isNear := func(n Node) bool { return n.Answers() && !n.hasFarOffClock() }
	if slices.ContainsFunc(v.Nodes, isNear) || !slices.ContainsFunc(v.Nodes, Node.hasFarOffClock) {
		return nil
	}
	return errors.New("the directory is not applied while this computer's clock differs from the nodes' by more than a day")
}
