package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Connection is a cluster as one participant of a ceremony finds it.
type Connection struct {
	*Holder
	messages.CeremonyParameters
	Active  *Recipient
	Seal    messages.Seal
	Running *keyshares.Ceremony // nil: none
	// Absent are the addresses of the members that do not follow the active node, and so would miss a rekey.
	Absent []string
	// Enrolled are the members that get the new shares of a rekey for their TPMs.
	Enrolled []*Reenrolment
	// NoBackup gives the last proof of a rekey even if no backup can be got off the nodes.
	NoBackup bool

	reported raftdata.Tear // by the members' statuses
	sealed   []*nodeclient.Node
}

// Connect finds and checks the active node. Call [Connection.Read] next, after a login if there is one.
func (h *Holder) Connect(ctx context.Context, purpose keyshares.Purpose) (*Connection, error) {
	members, err := h.Session.Members(ctx)
	if err != nil {
		return nil, err
	}
	m := &Connection{Holder: h, CeremonyParameters: messages.CeremonyParameters{Purpose: purpose}}
	var active []*nodeclient.Node
	var silent []error
	var statuses []operator.NodeStatus
	for _, member := range members {
		statuses = append(statuses, member.Result)
		if member.Err != nil {
			silent = append(silent, fmt.Errorf("%s: %w", member.Node.Address, member.Err))
		}
		if state := member.Result.SelfUnseal; purpose == keyshares.Rekey && state != nil && state.Enrolled() {
			m.Enrolled = append(m.Enrolled, &Reenrolment{Node: member.Node})
		}
		if member.Result.Server.State == operator.ServerSealed {
			m.sealed = append(m.sealed, member.Node)
		}
		if isActive(member) {
			active = append(active, member.Node)
		} else if member.Result.Server.State != operator.ServerStandby {
			m.Absent = append(m.Absent, member.Node.Address)
		}
	}
	m.reported = operator.TearOf(statuses)
	switch {
	case len(active) == 0:
		none := hints.With(errors.New("no member of the context is active"), "imagebuild node status shows why; imagebuild unseal unseals them")
		return nil, errors.Join(m.reported.Err(), none, errors.Join(silent...))
	case len(active) > 1:
		return nil, hints.With(fmt.Errorf("%s and %s are both active", active[0].Address, active[1].Address),
			"try again; if they belong to two clusters, remove one from the context")
	}
	m.Active, err = h.admit(ctx, active[0])
	if err == nil {
		m.Seal, err = readSeal(ctx, m.Active.Node, messages.SealParameters{Data: true})
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", active[0].Address, err)
	}
	h.warnOfUnknownData(m.Active.Address, m.Seal)
	return m, nil
}

// Tear returns the torn rekey, unless this meeting has repaired it.
func (m *Connection) Tear() raftdata.Tear {
	if m.HasRekeyed() {
		return raftdata.Tear{}
	}
	return cmp.Or(m.Seal.Data.Tear, m.reported)
}

// HasRekeyed reports whether this person has just given the last proof of a rekey.
func (m *Connection) HasRekeyed() bool {
	return m.Purpose == keyshares.Rekey && m.Running != nil && m.Running.Stage == keyshares.Finished
}

// Valid returns the id of the rekey whose shares are valid, which is empty for the bootstrap's. It is nil if the node
// cannot say, and after a torn rekey.
func (m *Connection) Valid() *string {
	switch {
	case m.HasRekeyed():
		return &m.Running.ID
	case m.Seal.Data.Digest == "", m.Tear().Exists():
		return nil
	}
	return &m.Seal.Data.Rekey
}

// HasFinished reports whether the valid shares are those of the rekey whose id begins like this.
func (m *Connection) HasFinished(id string) bool {
	valid := m.Valid()
	return m.Purpose == keyshares.Rekey && m.Running == nil && id != "" && valid != nil && strings.HasPrefix(*valid, id)
}

// Read sets Running.
func (m *Connection) Read(ctx context.Context) error {
	return m.request(ctx, operator.Ceremony, m.CeremonyParameters)
}

// Start starts the ceremony.
func (m *Connection) Start(ctx context.Context, roster keyshares.Roster) error {
	if m.Tear().Damage == raftdata.NoShares {
		return m.Tear().Err()
	}
	if err := m.checkNoneJoins(ctx); err != nil {
		return err
	}
	return m.request(ctx, operator.Convene, messages.ConveneParameters{CeremonyParameters: m.CeremonyParameters, For: roster})
}

// Cancel ends the running ceremony.
func (m *Connection) Cancel(ctx context.Context) error {
	return m.request(ctx, operator.Convene, messages.ConveneParameters{CeremonyParameters: m.CeremonyParameters, Cancel: m.Running.ID})
}

func (m *Connection) request(ctx context.Context, operation string, parameters any) error {
	options := nodeclient.Options{Expect: m.Active.Status.Node, Progress: m.Say}
	running, err := entrust[*keyshares.Ceremony](ctx, m.Active, operation, parameters, options)
	if errors.Is(err, nodeclient.ErrOutcomeUnknown) {
		return hints.With(errors.New(operator.ErrorOf(err).Message), "imagebuild "+string(m.Purpose)+" status shows how things stand")
	}
	if err != nil {
		return err
	}
	m.Running = running
	return nil
}

// Present returns the present holders, as this person's share lists them. It is zero if there is none.
func (m *Connection) Present() keyshares.Roster {
	all, _ := m.candidates(requiredBy(m.Active.Status.Cluster, m.Seal.Data))
	fitting, _ := oneSet(all, m.Active.Status.Cluster, m.Seal.Data)
	if len(fitting) == 0 {
		return keyshares.Roster{}
	}
	return fitting[0].Roster()
}

// Prepare returns why this person cannot take part in the running stage, or nil. It changes nothing.
func (m *Connection) Prepare(ctx context.Context) error {
	switch {
	case m.Running == nil && m.Tear().Exists():
		return m.Tear().Err()
	case m.Running == nil:
		return hints.With(fmt.Errorf("no %s is running", m.Purpose.Noun()),
			"it has finished, or has ended when another node became active; imagebuild "+string(m.Purpose)+
				" status shows which shares are valid, and imagebuild shares fetch gets what waits for you")
	case m.Running.Stage == keyshares.Foreign:
		return m.Running.InTheWay()
	}
	if err := m.checkFolder(m.Active.Status.Cluster); err != nil && m.Purpose == keyshares.Rekey {
		return err
	}
	if err := m.checkNoneJoins(ctx); err != nil {
		return err
	}
	m.admitEnrolled(ctx)
	if m.Running.Stage == keyshares.Approving {
		_, err := m.choose(m.Active.Status.Cluster, m.Seal.Data)
		return err
	}
	_, _, err := m.newShares(ctx)
	return err
}

// Approve does all that this person can do now. Whoever gives the last old share goes on to prove the new one.
func (m *Connection) Approve(ctx context.Context) error {
	m.pin(m.Active)
	approves := m.Running.Stage == keyshares.Approving
	if approves {
		shares, err := m.choose(m.Active.Status.Cluster, m.Seal.Data)
		if err != nil {
			return err
		}
		if err := m.give(ctx, shares); err != nil || m.Running.Stage != keyshares.Proving {
			return err
		}
	}
	shares, kept, err := m.newShares(ctx)
	if err != nil && approves { // This person may be leaving, or may have another key for the new share.
		m.say("your approval counts, and you have proven no new share: %s", operator.ErrorOf(err).Message)
		return nil
	}
	if err != nil {
		return err
	}
	// A share counts as proven only when it is safely on this computer.
	saved, err := m.Fetch(ctx, kept)
	for _, k := range saved {
		m.say("saved the new share of %s as %s", k.Owner(), m.Folder.Path(k.Envelope))
	}
	if err != nil {
		return err
	}
	m.reenrol(ctx, shares)
	return m.give(ctx, shares)
}

func (m *Connection) give(ctx context.Context, shares Shares) error {
	p := messages.ApproveParameters{CeremonyParameters: m.CeremonyParameters, ID: m.Running.ID, Stage: m.Running.Stage}
	for _, share := range shares.List {
		p.Share = share
		if err := m.giveOne(ctx, p); err != nil {
			return err
		}
		if m.Running == nil {
			return errors.New("the node has not described the result")
		}
		if m.Running.Stage != p.Stage {
			break
		}
	}
	return nil
}

// newShares decrypts this person's shares of the running rekey, and also returns those that the active node still keeps.
func (m *Connection) newShares(ctx context.Context) (Shares, []PendingShare, error) {
	kept, err := Outstanding(ctx, []*nodeclient.Node{m.Active.Node})
	if err != nil && len(kept) == 0 {
		return Shares{}, nil, err
	}
	kept = slices.DeleteFunc(kept, func(k PendingShare) bool { return k.Ceremony != m.Running.ID })
	all, _ := m.Envelopes()
	for _, k := range kept {
		all = append(all, k.Envelope)
	}
	shares, err := m.openAll(slices.DeleteFunc(all, func(e keyshares.Envelope) bool {
		return !e.IsShare() || e.Ceremony != m.Running.ID || e.Cluster != m.Active.Status.Cluster
	}))
	if err == nil && len(shares.List) == 0 {
		err = hints.With(fmt.Errorf("the identity %s decrypts none of the new shares", m.Identity),
			"only the new holders are needed now; if you are one, name your private key with --identity")
	}
	return shares, kept, err
}
