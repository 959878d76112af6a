package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Unsealer gives a holder's share to the sealed members of a cluster.
type Unsealer struct {
	*Holder
	Only     []*nodeclient.Node // empty: all members
	NewNodes bool               // also use the machines that the active node's join block leads to
	Migrate  bool
	// Stays prepares the members that are unsealed too, for [Unsealer.Wait].
	Stays bool
	// LiftsHold lets [Unsealer.Offer] unseal a server that was sealed on purpose, as [Unsealer.Give] does unless Stays is set.
	LiftsHold bool
	// Enrols has each machine that meets this policy remember the shares, whether it is sealed or not. It may be nil.
	Enrols *attestation.Policy

	active *nodeclient.Node // nil: none
}

type member = nodeclient.Outcome[operator.NodeStatus]

// Target is one member of the cluster.
type Target struct {
	Node   *nodeclient.Node
	Status operator.NodeStatus
	Err    error
	// Recipient is nil unless the machine may get Shares.
	Recipient *Recipient
	Shares    Shares
	Seal      messages.Seal
	// Enrolment is nil unless the machine is to remember Shares.
	Enrolment *Enrolment

	failureHint string // may be empty
}

// Due reports whether the server is to get the shares now.
func (t *Target) Due() bool { return t.Err == nil && t.Recipient != nil && t.Seal.Sealed }

// Missing says who else is needed, as in "1 more of bob, carol".
func Missing(t keyshares.Tally, r keyshares.Roster) string {
	count := fmt.Sprintf("%d more", t.Required-t.Progress)
	others := slices.DeleteFunc(r.Names(), func(name string) bool { return slices.Contains(t.Given, name) })
	if len(others) == 0 {
		return count
	}
	return count + " of " + strings.Join(others, ", ")
}

// Plan checks the members, and decrypts the shares that they require. It changes nothing.
func (u *Unsealer) Plan(ctx context.Context) ([]*Target, error) {
	members, err := u.members(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range u.Only {
		if !slices.ContainsFunc(members, func(m member) bool { return m.Node == n }) {
			return nil, hints.With(fmt.Errorf("the context does not know %s", n.Address),
				"check the address; add a new machine with imagebuild node context set, or pass --new-nodes")
		}
	}
	if names := clusterNames(members); u.hasPlainShare() && len(names) > 1 {
		return nil, hints.With(fmt.Errorf("the context contains nodes of the clusters %q, and your share does not name its own", names),
			"remove the foreign nodes from the context, or select yours with --node")
	}
	var targets []*Target
	for _, m := range members {
		targets = append(targets, u.target(ctx, m))
	}
	return targets, ctx.Err()
}

func clusterNames(members []member) []string {
	var names []string
	for _, m := range members {
		if name := m.Result.Cluster; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// members asks all members for their status, and returns the selected ones.
func (u *Unsealer) members(ctx context.Context) ([]member, error) {
	all, err := u.Session.Members(ctx)
	if err != nil {
		return nil, err
	}
	return u.selectMembers(ctx, all), nil
}

// selectMembers also notes the active member.
func (u *Unsealer) selectMembers(ctx context.Context, all []member) []member {
	all = slices.Clone(all)
	u.active = nil
	if i := slices.IndexFunc(all, isActive); i >= 0 {
		u.active = all[i].Node
	}
	if u.NewNodes && u.active != nil {
		all = append(all, u.newcomers(ctx, all)...)
	}
	return slices.DeleteFunc(all, func(m member) bool { return len(u.Only) > 0 && !slices.Contains(u.Only, m.Node) })
}

func isActive(m member) bool { return m.Err == nil && m.Result.Server.State == operator.ServerActive }

// maxNewcomers is the most that a search in a cloud returns.
const maxNewcomers = 32

// newcomers returns the further machines that answer with a certificate of the cluster's CA.
func (u *Unsealer) newcomers(ctx context.Context, known []member) []member {
	seal, _ := readSeal(ctx, u.active, messages.SealParameters{Candidates: true}) // A failure finds none.
	nodes, _ := u.Session.Nodes(seal.Candidates[:min(len(seal.Candidates), maxNewcomers)]...)
	nodes = slices.DeleteFunc(nodes, func(n *nodeclient.Node) bool {
		return slices.ContainsFunc(known, func(m member) bool { return m.Node == n })
	})
	return slices.DeleteFunc(nodeclient.Each(ctx, nodes, nodeclient.Status), func(found member) bool {
		sameNode := func(m member) bool { return m.Result.NodeID == found.Result.NodeID }
		return found.Err != nil || slices.ContainsFunc(known, sameNode)
	})
}

func isUnsealed(s operator.NodeStatus) bool {
	return slices.Contains([]string{operator.ServerActive, operator.ServerStandby, operator.ServerLeaderless}, s.Server.State)
}

var errLeftOut = hints.With(errors.New("a recovery has left this node out, so it gets no share"),
	"when the recovered node is active, an admin lets this node join anew with imagebuild node recover")

func (u *Unsealer) target(ctx context.Context, m member) *Target {
	t := &Target{Node: m.Node, Status: m.Result, Err: m.Err}
	switch state := t.Status.Server.State; {
	case u.Session.Recoveries().Excludes(t.Status.NodeID):
		t.Err = errLeftOut
	case t.Err != nil, isUnsealed(t.Status) && !u.Stays && !u.wouldEnrol(t.Status):
	case t.Status.IsSealedOnPurpose() && state == operator.ServerDown:
		t.Err = hints.With(errors.New("the server stays down, because it was sealed on purpose"), "an admin lifts the seal with imagebuild node restart")
	case t.Status.IsSealedOnPurpose() && u.Stays:
		// Its holder confirms it now, for the restarts after somebody has lifted the seal.
		t.Err = cmp.Or(u.prepare(ctx, t), errHeld)
	case state == operator.ServerSealed, isUnsealed(t.Status):
		t.Err = u.prepare(ctx, t)
	case !t.Status.GateOpen:
		t.Err = errGateClosed
	case state == operator.ServerUninitialized:
		t.Err = hints.With(errors.New("the server has not begun to join the cluster yet"),
			"it does so when another member is active: run the command again then, or run imagebuild unseal --wait")
		if u.Stays { // Its holder can confirm it now. A failure is reported when it asks for the share.
			if r, err := u.admit(ctx, t.Node); err == nil && u.checkName(r.Status.Cluster) == nil {
				t.Recipient = r
			}
		}
	case t.Status.Server.RefusesShares:
		t.Err = hints.With(errors.New("the server reports that it was removed from its cluster, and accepts no share"),
			"an admin must reset or replace the node: see imagebuild help known-issues")
	default:
		t.Err = hints.With(fmt.Errorf("the server cannot take a share in the state %q", state), "imagebuild node status shows why")
	}
	return t
}

func (u *Unsealer) prepare(ctx context.Context, t *Target) error {
	r, err := u.admit(ctx, t.Node)
	if err != nil {
		return err
	}
	t.Status = r.Status
	t.Seal, err = readSeal(ctx, r.Node, messages.SealParameters{Data: true})
	if err != nil {
		return err
	}
	if err := u.checkSeal(t.Seal); err != nil {
		return err
	}
	data, err := u.required(ctx, t)
	if err != nil {
		return err
	}
	if isJoining(t.Seal) && data.Rekey != "" {
		t.failureHint = staleJoinHint
	}
	t.Shares, err = u.choose(t.Status.Cluster, data)
	if err != nil {
		return err
	}
	if u.wouldEnrol(t.Status) {
		t.Enrolment, err = u.vet(ctx, r, t.Seal, data.Rekey)
		if err != nil {
			return err
		}
	}
	t.Recipient = r
	return nil
}

func (u *Unsealer) checkSeal(s messages.Seal) error {
	switch {
	case s.Sealed && s.Migration && !u.Migrate:
		return hints.With(errors.New("the server waits for a migration of its seal"),
			"run imagebuild unseal --migrate if that is intended: see imagebuild help change-seal")
	case s.Type != "shamir" && !u.Migrate && !s.Sealed:
		return fmt.Errorf("the server unseals itself after a restart, with the seal %s", s.Type)
	}
	return nil // Recovery keys also undo vault operator seal.
}

// required returns which shares a server needs. One that joins has no data yet, and needs those of the active node.
func (u *Unsealer) required(ctx context.Context, t *Target) (raftdata.Keys, error) {
	seal := t.Seal
	if isJoining(seal) {
		if u.active == nil && u.hasPlainShare() {
			return raftdata.Keys{}, nil // The active server may have no agent, and such a share is compared with nothing.
		}
		if u.active == nil {
			return raftdata.Keys{}, hints.With(errors.New("the server has no data, and the context knows no active node that it could join"),
				"unseal the other members first, and run the command again; if it joins servers without an agent, run imagebuild unseal --share -")
		}
		var err error
		seal, err = readSeal(ctx, u.active, messages.SealParameters{Data: true})
		if err != nil {
			return raftdata.Keys{}, fmt.Errorf("ask the active node which shares it requires: %w", err)
		}
	}
	u.warnOfUnknownData(t.Node.Address, seal)
	return seal.Data, nil
}

// Give gives the shares to all servers that are due, and to the TPMs that are to remember them, at once.
// It updates the targets.
func (u *Unsealer) Give(ctx context.Context, targets []*Target) {
	var all sync.WaitGroup
	for _, t := range targets {
		if t.Recipient != nil {
			u.pin(t.Recipient)
		}
		all.Go(func() {
			if t.Due() {
				t.Err = t.give(ctx)
			}
			if t.Err == nil && t.Enrolment != nil {
				t.Err = t.Recipient.enrol(ctx, t.Shares, t.Enrolment.rekey)
				t.Status.SelfUnseal = t.Recipient.Status.SelfUnseal
			}
		})
	}
	all.Wait()
}

func (t *Target) give(ctx context.Context) error {
	for _, share := range t.Shares.List {
		p := messages.UnsealParameters{Share: share, Migrate: t.Seal.Migration}
		seal, err := entrust[messages.Seal](ctx, t.Recipient, operator.Unseal, p, nodeclient.Options{Expect: t.Recipient.Status.Node})
		if err != nil {
			return hints.With(err, t.failureHint)
		}
		t.Seal = seal
		if !seal.Sealed {
			break
		}
	}
	return nil
}

func readSeal(ctx context.Context, n *nodeclient.Node, p messages.SealParameters) (messages.Seal, error) {
	return nodeclient.Call[messages.Seal](ctx, n, operator.Seal, p, nodeclient.Options{})
}

func (h *Holder) warnOfUnknownData(address string, seal messages.Seal) {
	if seal.DataProblem != "" {
		h.say("%s cannot say which shares it requires, so a wrong one would not be noticed at once: %s", address, seal.DataProblem)
	}
}
