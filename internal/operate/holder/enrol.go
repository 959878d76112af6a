package holder

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Enrolment is the decision that a machine's TPM may remember shares.
type Enrolment struct {
	Warnings []string // whole sentences
	rekey    string
}

// wouldEnrol leaves out a node that has all the shares that it needs.
func (u *Unsealer) wouldEnrol(s operator.NodeStatus) bool {
	isHeld := s.SelfUnseal != nil && s.SelfUnseal.Condition == unsealstate.Held
	return u.Enrols != nil && !s.SelfUnseal.IsReady() && !isHeld
}

func (u *Unsealer) vet(ctx context.Context, r *Recipient, seal messages.Seal, rekey string) (*Enrolment, error) {
	if seal.Type != "shamir" {
		return nil, hints.With(fmt.Errorf("the server has the seal %s, so its node remembers no shares", seal.Type), "leave --remember out")
	}
	if r.Status.SelfUnseal == nil {
		return nil, hints.With(errors.New("the node's image cannot remember shares"),
			`bake it with the parameter self_unseal = "tpm"; until then, unseal without --remember`)
	}
	vetted, err := attestation.Check(ctx, r.Pinned, *u.Enrols)
	if err == nil && vetted.Machine != r.Machine {
		err = errors.New("two of its attestations differ")
	}
	if err != nil {
		return nil, fmt.Errorf("the node gets no share with --remember: %w", err)
	}
	return &Enrolment{vetted.Warnings, rekey}, nil
}

// enrol has the machine remember shares, and updates its status.
func (r *Recipient) enrol(ctx context.Context, shares Shares, rekey string) error {
	for _, share := range shares.List {
		p := messages.RememberParameters{Share: share, Rekey: rekey}
		state, err := entrust[unsealstate.State](ctx, r, operator.Remember, p, nodeclient.Options{Expect: r.Status.Node})
		if err != nil {
			return fmt.Errorf("the node has not remembered your share: %w", err)
		}
		r.Status.SelfUnseal = &state
	}
	return nil
}

// Reenrolment is a node that remembers the shares which a rekey replaces.
type Reenrolment struct {
	Node *nodeclient.Node
	// Recipient is set by [Connection.Prepare], unless Err says why the node gets no new share.
	Recipient *Recipient
	Err       error
}

// admitEnrolled checks the machines as for an unseal. Enough holders have vetted them before.
func (m *Connection) admitEnrolled(ctx context.Context) {
	m.AcceptChanged = false // That was about the active node.
	for _, e := range m.Enrolled {
		e.Recipient, e.Err = m.admitMember(ctx, e.Node)
	}
}

// admitMember does not rely on a node's word that it is enrolled. The rekey may be meant to shut that machine out.
func (m *Connection) admitMember(ctx context.Context, n *nodeclient.Node) (*Recipient, error) {
	r, err := m.admit(ctx, n)
	switch {
	case err != nil:
		return nil, err
	case r.Status.Cluster != m.Active.Status.Cluster:
		return nil, fmt.Errorf("the node belongs to the cluster %q", r.Status.Cluster)
	case r.Machine.TPM == "":
		return nil, errors.New("no TPM attests it")
	case !m.isMember(r):
		return nil, errors.New("it is not known as a member of the cluster")
	}
	return r, nil
}

func (m *Connection) isMember(r *Recipient) bool {
	members := m.Active.Status.Members
	if members == nil || !members.Current { // The active node's agent has no login.
		return !slices.Contains(m.Absent, r.Address)
	}
	return slices.ContainsFunc(members.List, func(listed operator.Member) bool { return listed.NodeID == r.Status.NodeID })
}

// reenrol precedes the proof, so that the nodes have the new shares at the moment when those become valid. A node that
// fails does not hold the rekey up.
func (m *Connection) reenrol(ctx context.Context, shares Shares) {
	for _, e := range m.Enrolled {
		if e.Recipient == nil {
			continue
		}
		m.pin(e.Recipient)
		e.Err = e.Recipient.enrol(ctx, shares, m.Running.ID)
		if e.Err != nil {
			m.say("%s: %v", e.Node.Address, hints.Render(e.Err))
		}
	}
}

// switchTime is how long a node may take to notice a rekey, and to have its TPM seal the new shares alone.
const switchTime = time.Minute

// AwaitReenrolment returns an error if a rekey has just finished, and a node that remembered the old shares lacks the new.
func (m *Connection) AwaitReenrolment(ctx context.Context) error {
	if m.Running == nil || m.Running.Stage != keyshares.Finished {
		return nil
	}
	var lacking []string
	for _, e := range m.Enrolled {
		hasOwnShare := e.Recipient != nil && e.Err == nil
		if !hasOwnShare || !m.hasSwitched(ctx, e.Recipient) {
			lacking = append(lacking, e.Node.Address)
			continue
		}
		m.say("%s remembers the new shares", e.Node.Address)
	}
	if len(lacking) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("the rekey has finished, but these nodes do not use the new shares yet: %s", strings.Join(lacking, ", ")),
		"if imagebuild node status says that they cannot unseal themselves, the new holders run imagebuild unseal --remember")
}

func (m *Connection) hasSwitched(ctx context.Context, r *Recipient) bool {
	if len(r.Status.SelfUnseal.Given) < m.Running.For.Threshold || slices.Contains(m.Absent, r.Address) {
		return false
	}
	for range wait.Every(time.Second).For(switchTime).Attempts(ctx) {
		status, err := nodeclient.Status(ctx, r.Node)
		if err == nil && status.SelfUnseal.IsReady() && len(status.SelfUnseal.Given) == 0 {
			return true
		}
	}
	return false
}
