package cluster

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
)

// Origin decides whether the data of the local server is that of this node's cluster. Whoever reaches an uninitialised
// server can initialise it, or make it join their own cluster, so the server's word is no evidence.
type Origin struct {
	Identity node.Identity
	StateDir string
	// Founding reads the progress of this node's bootstrap. It may be nil.
	Founding func() Founding
}

// Founding is how far a node's bootstrap has come with initialising the server.
type Founding struct {
	Began     bool
	HasKeys   bool   // the server has returned them to the bootstrap, and so to nobody else
	ClusterID string // empty until the server has been unsealed
}

func (o Origin) founding() Founding {
	if o.Founding == nil {
		return Founding{}
	}
	return o.Founding()
}

// IsOwn reports whether this node has joined, bootstrapped or restored the cluster of its initialised server. clusterID is
// empty while that server is sealed.
func (o Origin) IsOwn(clusterID string) bool {
	hasOnlyOperators := !Wanted(o.Identity) && o.Identity.Bootstrap == nil
	if hasOnlyOperators { // Nobody else could ever give it a cluster, and the firewall has admitted nobody else.
		return true
	}
	matches := func(known string) bool { return known == "" || clusterID == "" || known == clusterID }
	if founding := o.founding(); founding.HasKeys && matches(founding.ClusterID) {
		return true
	}
	if expected, _ := o.mark(expectedMark); expected != nil {
		return matches(expected.Cluster)
	}
	// Only a token of the cluster can restore a backup into a member, so its id may change.
	member, unreadable := o.mark(memberMark)
	return member != nil || unreadable != nil
}

// mark returns nil for a mark that was written under an earlier node id.
func (o Origin) mark(name string) (*mark, error) {
	m, err := marks{o.StateDir}.read(name)
	if m == nil || m.NodeID != o.Identity.NodeID {
		return nil, err
	}
	return m, nil
}

// NoteEmpty records that the server has no data. A member that has lost it accepts only its own cluster from then on.
func (o Origin) NoteEmpty() error {
	member, _ := o.mark(memberMark) // The join reports a damaged mark.
	expected, _ := o.mark(expectedMark)
	if member == nil || expected != nil {
		return nil
	}
	return ExpectCluster(o.StateDir, o.Identity.NodeID, member.Cluster)
}

// ExpectCluster records which cluster a node is joining, or has been restored to.
func ExpectCluster(stateDir, nodeID, clusterID string) error {
	return marks{stateDir}.write(expectedMark, mark{NodeID: nodeID, Cluster: clusterID, At: time.Now().UTC().Truncate(time.Second)})
}

// Origin returns the origin of this node's data.
func (j *Joiner) Origin() Origin { return Origin{j.Identity, j.StateDir, j.Founding} }

// ForeignReason is the reason of the refusal of a foreign cluster. Clients recognize it, so it never changes.
const ForeignReason = "the server belongs to a cluster that this node has neither joined, bootstrapped nor restored"

const (
	foreignHint = "run imagebuild node reset --abandon for this node, and find out who has reached its server"
	byHandHint  = "if you have initialised it, create the agent's login or finish the restore (see imagebuild help create-roles); " +
		"otherwise " + foreignHint
)

// checkOrigin refuses an initialised server that is not of this node's cluster.
func (j *Joiner) checkOrigin(ctx context.Context, own serverState) error {
	j.awaitBootstrapKeys(ctx, own)
	if j.Origin().IsOwn(own.clusterID) {
		return nil
	}
	refusal := refuse(foreignHint, ForeignReason)
	refusal.foreign = true
	if j.Identity.JoinsOnly {
		return refusal
	}
	if !own.sealed && j.acceptsAgent(ctx) {
		j.Log.InfoContext(ctx, "operators have set the server up for this node", "cluster_id", own.clusterID)
		return ExpectCluster(j.StateDir, j.Identity.NodeID, own.clusterID)
	}
	refusal.hint = byHandHint
	return refusal
}

// awaitBootstrapKeys gives a bootstrap time, because the server reports that it is initialised before it returns the keys.
func (j *Joiner) awaitBootstrapKeys(ctx context.Context, own serverState) {
	if j.Status().State == Refused { // It has had that time.
		return
	}
	for range wait.Every(j.Limits.Pace).For(j.Limits.API).Attempts(ctx) {
		founding := j.Origin().founding()
		if !founding.Began || founding.HasKeys || j.Origin().IsOwn(own.clusterID) {
			return
		}
	}
}

// acceptsAgent reports whether the agent's login or token works at the local server.
func (j *Joiner) acceptsAgent(ctx context.Context) bool {
	j.Session.logInSoon() // The passes have their own pace.
	if j.token(ctx) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	_, err := j.server.RaftConfiguration(ctx, j.Session.Reveal())
	j.Session.renewIfRefused(err)
	return err == nil
}

// standAlone takes the place of the join for a node without a join block. It only checks the origin of the server's data.
func (j *Joiner) standAlone(ctx context.Context) {
	j.enter(Off, "")
	for ctx.Err() == nil {
		interval := 5 * j.Limits.Pace
		own, err := readState(ctx, j.server)
		if err == nil && own.initialized {
			j.checkAlone(ctx, own)
		}
		if own.removed {
			j.stopIfRemoved(ctx)
			interval = watchInterval
		}
		if own.initialized && !own.sealed {
			interval = watchInterval
		}
		j.sleep(ctx, interval)
	}
}

func (j *Joiner) checkAlone(ctx context.Context, own serverState) {
	if err := j.checkOrigin(ctx, own); err != nil {
		_ = j.fail(err) // The status has it.
		return
	}
	j.failedAt = ""
	j.enter(Off, "")
	if !own.sealed {
		j.markMember(own)
		j.followActiveLineage(ctx, own)
	}
}
