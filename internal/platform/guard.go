package platform

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Guard decides for a platform that can check a disk only while its machine is stopped.
type Guard interface {
	// Members asks the machine's cluster for its members.
	Members(context.Context, Evidence) ([]operator.Member, error)
	// Plan changes nothing. It refuses if the cluster cannot lose the machine now, or cannot be asked. With abandon, the
	// cluster is not asked, and the machine's backups are given up.
	Plan(ctx context.Context, e Evidence, abandon bool) (Departure, error)
}

// Departure takes a machine out of its cluster in steps: SaveAudit, Replan, Stop, the platform's check of the disk, and Remove.
// The member can return until Remove, and the disk may be destroyed only after it.
type Departure interface {
	IsMember() bool
	// LeavesFirst means that Remove precedes Stop, because the others are a quorum only then, as in a cluster of two.
	LeavesFirst() bool
	// Describe returns sentences for the question.
	Describe() []string
	SaveAudit(context.Context) error
	// Replan is [Guard.Plan] after some time has passed. It also refuses what Describe has not announced.
	Replan(context.Context, Evidence) (Departure, error)
	// Stop calls cut, which must fail with redfish.ErrLate unless it can cut the power before permit ends.
	Stop(ctx context.Context, cut func(ctx, permit context.Context) error) error
	// Remove calls record just before it removes a member. After an error, only stays shows that the member is still there.
	Remove(ctx context.Context, record func() error) (stays bool, err error)
	// Resume starts a server that Stop has stopped, if its machine has kept its power.
	Resume(context.Context) error
}

// Observed is a machine with what its node has just answered.
type Observed struct {
	Machine
	Node clusterdir.Node
	// MayBeMember means that its record or a node suggests that it has a cluster's data.
	MayBeMember bool
}

// Evidence is what is known about a machine that is to be destroyed.
type Evidence struct {
	Observed
	Others []Observed // of the same cluster
	// Ask requests its node's status anew.
	Ask func(context.Context) (clusterdir.Node, error)
	Say func(string)

	// Only a [Guard] requires the remaining fields.

	Cluster string
	Members []operator.Member // as the nodes list them
	// HasLeft means that the platform has recorded the success of [Departure.Remove].
	HasLeft bool
	// SetMembers gets the cluster's own list, whose nodes are witnesses for the platform's checks of its hardware.
	SetMembers func(context.Context, []operator.Member)
	// CheckCut returns an error if the hardware that loses its power may be another member's.
	CheckCut func() error
	// IsUnidentified means that nothing shows that the power switch is this machine's.
	IsUnidentified bool
}

// HasID reports whether the machine's node reports an id, or the platform has recorded it.
func (o Observed) HasID(id string) bool {
	return o.Node.Answers() && o.Node.Status.NodeID == id || o.isRecordedAs(id)
}

// Runs is how the guard identifies a machine's member. It also goes by the address of a healthy member, so that an outdated
// record cannot make the machine look like no member.
func (e Evidence) Runs(member operator.Member, isHealthy bool) bool {
	isAtItsHost := e.Machine.Runs(member) || isHealthy && member.Host == e.Address
	isAnothers := slices.ContainsFunc(e.Others, func(other Observed) bool { return other.isRecordedAs(member.NodeID) })
	return e.HasID(member.NodeID) || isAtItsHost && !isAnothers
}
