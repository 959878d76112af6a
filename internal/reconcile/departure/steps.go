package departure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
)

// steps implements [platform.Departure]. The stop and the removal each follow the rule and take the lock of every removal.
type steps struct {
	guard   Guard
	machine platform.Evidence
	member  *quorum.Removal // nil if the machine is no member, or the cluster is not asked
	removal removal.Removal

	abandons, leavesFirst  bool
	wasStopped, wasRemoved bool
	hasNoAudit             bool // its audit log has ended with an earlier stop
}

// Plan implements [platform.Guard].
func (g Guard) Plan(ctx context.Context, e platform.Evidence, abandon bool) (platform.Departure, error) {
	g.RisksBackup = g.RisksBackup || abandon
	s := &steps{guard: g, machine: e, abandons: abandon}
	return s, s.plan(ctx)
}

func (s *steps) plan(ctx context.Context) error {
	g, e := s.guard, s.machine
	if g.Check != nil {
		if err := g.Check(ctx); err != nil {
			return err
		}
	}
	holdings := g.Holdings(ctx, e)
	if err := cmp.Or(ctx.Err(), holdings.Check()); err != nil || s.abandons {
		return err
	}
	api, state, err := g.connect(ctx, e)
	if err != nil {
		needsNoCluster := isOutside(e, e.Members) && (e.HasLeft || !g.HasStarted)
		if needsNoCluster {
			return nil
		}
		return err
	}
	e.SetMembers(ctx, membersOf(state))
	if err := s.checkDoubtfulCut(state); err != nil {
		return err
	}
	id, err := g.findMember(e, state)
	if id == "" {
		return err
	}
	s.removal = g.removal(api, e)
	if s.removal.Keep == 0 {
		s.removal.Keep = othersInUse(e, state)
	}
	s.member = s.removal.Member(id)
	s.leavesFirst = e.Power != platform.Off && !survivesStop(state, id)
	if err := state.SafeToDestroy(id, s.member.Keep, holdings); err != nil {
		return hints.With(err, removal.IncompleteHint+"; "+abandonHint)
	}
	return nil
}

// othersInUse leaves out the machines that are erased or not delivered yet, unless that would leave one copy of the data.
func othersInUse(e platform.Evidence, state quorum.State) int {
	inUse := 0
	for _, other := range e.Others {
		if other.Node.Answers() || other.Stage != platform.Missing || slices.ContainsFunc(membersOf(state), other.Runs) {
			inUse++
		}
	}
	least := min(len(e.Others), 2)
	return max(inUse, least)
}

// checkDoubtfulCut returns an error if the running hardware may be that of another member, which the cluster needs.
func (s *steps) checkDoubtfulCut(state quorum.State) error {
	doubt := s.machine.CheckCut()
	for _, member := range state.Members {
		if doubt != nil && !survivesStop(state, member.ID) {
			return hints.With(fmt.Errorf("%w, and the cluster cannot lose %s", doubt, member.ID), "restore rack.state, or try "+
				"again when the cluster is healthy; if the machine's own console shows that it hangs, switch it off there")
		}
	}
	return nil
}

// survivesStop reports whether the healthy voters are a quorum while a member is stopped and not yet removed.
// Autopilot goes on calling a stopped non-voter healthy for some seconds, and may make it a voter meanwhile.
func survivesStop(state quorum.State, id string) bool {
	voters, healthyOthers := 0, 0
	for _, member := range state.Members {
		mayBePromoted := member.ID == id && member.Healthy && !member.Spare()
		if !member.Voter && !mayBePromoted {
			continue
		}
		voters++
		if member.Healthy && member.ID != id {
			healthyOthers++
		}
	}
	return healthyOthers > voters/2
}

func (s *steps) IsMember() bool    { return s.member != nil }
func (s *steps) LeavesFirst() bool { return s.leavesFirst }

func (s *steps) Describe() (sentences []string) {
	e := s.machine
	switch {
	case s.abandons:
	case !s.IsMember():
		sentences = append(sentences, "The machine is not a member of the cluster "+e.Cluster+".")
	case s.leavesFirst:
		sentences = append(sentences, fmt.Sprintf("The member %s is removed from the cluster %s before the disk can be checked, "+
			"because the cluster has no quorum while it is stopped.", s.member.Member, e.Cluster))
	default:
		sentences = append(sentences, fmt.Sprintf("When the installer has checked the disk, the member %s is removed from the "+
			"cluster %s, which can lose it.", s.member.Member, e.Cluster))
	}
	if s.IsMember() && s.member.Keep == 1 {
		sentences = append(sentences, removal.OneCopyWarning)
	}
	if mayHaveEntries := e.Node.Answers() || e.MayHaveData; mayHaveEntries && !s.guard.Announced {
		sentences = append(sentences, removal.AuditWarnings([]removal.Machine{s.doomed(e.Node)})...)
	}
	return sentences
}

func (s *steps) Replan(ctx context.Context, e platform.Evidence) (platform.Departure, error) {
	now := &steps{guard: s.guard, machine: e, abandons: s.abandons, hasNoAudit: s.wasStopped && !e.Node.Answers()}
	if err := now.plan(ctx); err != nil || !now.IsMember() {
		return now, err
	}
	isSameMember := s.IsMember() && !s.wasRemoved && s.member.Member == now.member.Member
	cannotReturnNow := now.leavesFirst && !s.leavesFirst
	if !isSameMember || cannotReturnNow {
		return nil, hints.With(fmt.Errorf("it is the member %s, and its cluster has changed since you agreed", now.member.Member),
			"run the command again")
	}
	return now, nil
}

func (s *steps) Stop(ctx context.Context, cut func(ctx, permit context.Context) error) error {
	s.wasStopped = true
	isRunningMember := s.IsMember() && !s.wasRemoved && s.machine.Power != platform.Off
	if !isRunningMember {
		if err := s.closeAudit(ctx, false); err != nil {
			return err
		}
		return cut(ctx, context.Background())
	}
	var cutErr error
	stop := func(lock context.Context) error {
		if err := s.closeAudit(ctx, true); err != nil {
			return err
		}
		cutErr = cut(ctx, lock) // The BMC's report may take longer than the lock lasts, but not the cut.
		if errors.Is(cutErr, redfish.ErrLate) {
			return cutErr // The next attempt asks the cluster again.
		}
		return nil
	}
	s.member.Require = s.canStop
	if err := s.removal.Retry(ctx, func() error { return s.member.Run(ctx, stop) }); err != nil {
		return fmt.Errorf("cannot stop its member, so the machine is untouched: %w", err)
	}
	return cutErr
}

// canStop is the further condition for a member that is stopped, and still counts as a voter.
func (s *steps) canStop(state quorum.State) error {
	if err := s.checkDoubtfulCut(state); err != nil {
		return err
	}
	if !survivesStop(state, s.member.Member) {
		return quorum.UnsafeError("the cluster has no quorum while " + s.member.Member + " is stopped")
	}
	return nil
}

func (s *steps) Remove(ctx context.Context, record func() error) (stays bool, _ error) {
	if !s.IsMember() || s.wasRemoved {
		return false, nil
	}
	note := func(context.Context) error {
		if err := record(); err != nil {
			return err
		}
		s.machine.Say("removing the member " + s.member.Member + " from the cluster")
		return nil
	}
	s.member.Require = nil
	err := s.removal.Retry(ctx, func() error { return s.member.Remove(ctx, note) })
	if err == nil {
		s.wasRemoved = true
		return false, nil
	}
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	state, _ := quorum.GetState(ctx, s.member.API) // A cluster that does not answer lists nobody.
	_, stays = state.Find(s.member.Member)
	return stays, fmt.Errorf("cannot remove it from the cluster, so its disk is untouched: %w", err)
}

func (s *steps) doomed(n clusterdir.Node) removal.Machine {
	return removal.Machine{Name: s.machine.Name, Host: s.machine.Address, Node: n.Node, Status: n.Status}
}

func (s *steps) SaveAudit(ctx context.Context) error {
	return s.guard.Audit.Save(ctx, s.doomed(s.machine.Node))
}

// closeAudit leaves the server of a member running if the power cut may hit another machine, because the cluster could
// then lose two members at once.
func (s *steps) closeAudit(ctx context.Context, isMember bool) error {
	if s.hasNoAudit {
		return nil
	}
	n := s.machine.Node
	if n.Answers() {
		n, _ = s.machine.Ask(ctx) // Close refuses if the node has fallen silent.
	}
	m := s.doomed(n)
	if isMember && s.machine.IsUnidentified && m.HasAuditLog() {
		s.machine.Say("warning: its BMC does not identify it, so its server runs until the power is cut, and its last audit entries may be lost")
		return s.guard.Audit.Save(ctx, m)
	}
	return s.guard.Audit.Close(ctx, m)
}

func (s *steps) Resume(ctx context.Context) error {
	before := s.machine.Node
	if wasRunning := before.Answers() && !before.Is(operator.ServerDown); !wasRunning {
		return nil
	}
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	now, _ := s.machine.Ask(ctx) // A machine that is off starts its server when it boots.
	m := s.doomed(now)
	wasStoppedHere := m.HasAuditLog() && now.Status.Node == before.Status.Node && now.Is(operator.ServerDown)
	if !wasStoppedHere {
		return nil
	}
	s.machine.Say("starting its server again")
	return m.StartServer(ctx)
}

// cleanupContext is for the requests that are also sent after an interruption.
func cleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
}
