package readiness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Kind classifies a [Cause]. An earlier kind can be the reason for a later one.
type Kind int

// The kinds.
const (
	TooOld         Kind = iota // see [nodeclient.Status]
	ForeignCluster             // only a directory finds it
	FullDataDisk
	FullOtherDisk
	WrongClock
	BadConfiguration
	ClosedGate
	BlockedStart
	FailingUnit
	FailingJoin
)

// Cause is a fault of a node that explains other findings.
type Cause struct {
	Kind    Kind
	Problem string
	Remedy  string // may be empty
	Unit    string // whose journal says more; may be empty
}

func (c Cause) String() string {
	if c.Remedy == "" {
		return c.Problem
	}
	return c.Problem + "; " + c.Remedy
}

// Causes returns the faults of a node, without those that follow from another. The most basic one comes first.
func Causes(n *operator.NodeStatus) []Cause {
	if n.IsLocked() { // Its partitions are missing, and all else follows from that.
		return nil
	}
	causes := fullDisks(n)
	if offset := n.ClockOffset(); offset.Abs() > operator.ClockTolerance {
		causes = append(causes, ClockCause(offset))
	}
	units := failingUnits(n)
	switch {
	case HasFullDataDisk(n):
	case n.ConfigureError != "":
		causes = append(causes, configurationCause(n))
	case isGateClosed(n):
		causes = append(causes, gateCause(n))
	case n.Join != nil && n.Join.State == "blocked":
		causes = append(causes, Cause{Kind: BlockedStart, Problem: n.Join.Reason, Remedy: n.Join.Hint, Unit: operator.BootstrapUnit})
	case cannotJoin(n):
		causes = append(causes, units...)
		causes = append(causes, joinCause(n))
	default:
		causes = append(causes, units...)
	}
	return causes
}

func configurationCause(n *operator.NodeStatus) Cause {
	return Cause{Kind: BadConfiguration, Problem: "the node cannot apply its node.hcl: " + n.ConfigureMessage, Remedy: n.ConfigureHint, Unit: operator.ConfigureUnit}
}

func gateCause(n *operator.NodeStatus) Cause {
	return Cause{Kind: ClosedGate, Problem: "the gate is closed: " + strings.Join(n.Gate.Failing, ", "),
		Remedy: "the journal of the gate says what each control has found", Unit: operator.GateUnit}
}

func joinCause(n *operator.NodeStatus) Cause {
	return Cause{Kind: FailingJoin, Problem: "the node cannot join yet: " + n.Join.Reason, Remedy: n.Join.Hint, Unit: "hostcheck.service"}
}

func isGateClosed(n *operator.NodeStatus) bool {
	return !n.GateOpen && n.Gate != nil && !passed(n.Gate)
}

func cannotJoin(n *operator.NodeStatus) bool {
	return n.Join != nil && n.Join.Reason != "" && slices.Contains([]string{"failed", "refused", "unfit"}, n.Join.State)
}

func isFullDataDisk(d operator.Disk) bool { return d.Name == "data" && d.IsFull() }

// HasFullDataDisk reports whether a node's server cannot write, so that an unseal would not last.
func HasFullDataDisk(n *operator.NodeStatus) bool {
	return slices.ContainsFunc(n.Disks, isFullDataDisk)
}

func fullDisks(n *operator.NodeStatus) (causes []Cause) {
	for _, d := range n.Disks {
		problem := fmt.Sprintf("the %s partition is %d%% full", d.Name, d.Used())
		switch {
		case isFullDataDisk(d):
			causes = append(causes, Cause{Kind: FullDataDisk, Problem: problem,
				Remedy: "enlarge the disk, and then reboot the node: see imagebuild help full-disk"})
		case d.IsFull():
			causes = append(causes, Cause{Kind: FullOtherDisk, Problem: problem,
				Remedy: "keep fewer files there, or use a larger disk: see imagebuild help disk-alerts"})
		}
	}
	return causes
}

// IsServerUnit reports whether a unit runs Vault or OpenBao.
func IsServerUnit(name string) bool {
	return slices.ContainsFunc(server.Products, func(p server.Product) bool { return p.Unit == name })
}

// failingUnits leaves out the jobs that have failed once, such as a backup, because they fail whenever the cluster is down.
func failingUnits(n *operator.NodeStatus) (causes []Cause) {
	for _, u := range n.Units {
		hasGivenUp := u.State == "failed" && (IsServerUnit(u.Name) || u.Name == operator.BootstrapUnit)
		isStalled := u.Stalled && n.Server.Unseal == nil
		if u.Restarting || hasGivenUp || isStalled {
			causes = append(causes, Cause{Kind: FailingUnit, Problem: u.Finding(), Unit: u.Name})
		}
	}
	return causes
}

// ClockCause describes a node whose clock is ahead of this computer's by an offset.
func ClockCause(offset time.Duration) Cause {
	return Cause{Kind: WrongClock, Problem: "the clock is " + DescribeOffset(offset) + " this computer's",
		Remedy: "correct the clock that is wrong: " + nodeclient.ClockGuide}
}

// DescribeOffset returns words such as "3 days behind".
func DescribeOffset(offset time.Duration) string {
	const day = 24 * time.Hour
	direction := " ahead of"
	if offset < 0 {
		direction = " behind"
	}
	in := func(unit time.Duration, name string) string {
		return page.Plural(int(offset.Abs().Round(unit)/unit), name, name+"s") + direction
	}
	switch {
	case offset.Abs() >= 2*day:
		return in(day, "day")
	case offset.Abs() >= 2*time.Hour:
		return in(time.Hour, "hour")
	}
	return in(time.Minute, "minute")
}

// Explain puts a node's causes before a symptom.
func Explain(n *operator.NodeStatus, symptom string) string {
	var parts []string
	namesSymptom := false
	for _, c := range Causes(n) {
		parts = append(parts, c.String())
		namesSymptom = namesSymptom || c.Problem == symptom
	}
	if !namesSymptom {
		parts = append(parts, symptom)
	}
	return strings.Join(parts, "; ")
}
