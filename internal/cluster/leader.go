package cluster

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// expected is what a candidate has to match.
func (j *Joiner) expected(own serverState) expectation {
	return expectation{cmp.Or(own.seal, j.Identity.Seal), own.version, j.Identity.ClusterName, j.routes()}
}

func (j *Joiner) routes() routes {
	return routes{j.Identity.Access, []Certificate{j.Certificate, j.ClientCertificate}, link{transport: j.Transport}}
}

const tornHint = "run imagebuild node reset for this node; with a shell, you can instead stop the server, wipe its storage directory, remove the old peer if there is one, and start the node with a new id"

// find looks for members until one can be joined.
func (j *Joiner) find(ctx context.Context, p *pass) (State, error) {
	own := j.expected(p.own)
	hasChanged := false // the local server, by a bootstrap, an operator or a stranger
	err := until(ctx, j.Limits.Leader, 5*j.Limits.Pace, 15*j.Limits.Pace, func(ctx context.Context) (bool, error) {
		candidates, lookup := find(ctx, j.Identity, j.Resolver, j.Discover)
		if len(candidates) == 0 {
			if lookup == nil {
				lookup = noLeader(nil)
			}
			err := asRefusal(lookup)
			j.waiting(err)
			return false, err
		}
		if lookup != nil && lookup.Error() != p.lookupError {
			p.lookupError = lookup.Error()
			j.Log.WarnContext(ctx, "some members could not be looked up", "error", lookup)
		}
		if j.state == Find {
			j.enter(Prove, "")
		}
		leader, all := choose(ctx, j.Identity, candidates, own)
		if over(ctx) {
			return false, nil // timed out: the last result explains more
		}
		// After the candidates, because the local server is often one of them, and must not vouch for itself.
		now, err := readState(ctx, j.server)
		if err != nil || now.initialized {
			hasChanged = true
			return true, nil
		}
		j.update(func(s *Status) { s.Peers = peers(all) })
		if leader != nil {
			p.leader = leader
			j.update(func(s *Status) { s.Leader = leader.address })
			return true, nil
		}
		if noneInitialized(all) {
			return false, j.awaitFirstStart(all)
		}
		refusal := noLeader(all)
		j.enter(Prove, refusal.Reason)
		j.waiting(refusal)
		return refusal.Final, refusal
	})
	if err != nil {
		return "", err
	}
	if hasChanged {
		j.failedAt = ""
		return API, nil
	}
	if err := j.checkConflict(ctx, p); err != nil {
		return "", err
	}
	if err := j.fitToJoin(ctx, j.clientOf(p.leader)); err != nil {
		return "", err
	}
	return Judge, nil
}

// checkConflict refuses a node id or an address that another member has, as far as there is a token to list the members with. The server would
// silently take that member's place.
func (j *Joiner) checkConflict(ctx context.Context, p *pass) error {
	if !j.Session.Possible() {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	client := j.clientOf(p.leader)
	if err := j.Session.Keep(limited, client); err != nil && !j.Session.HasToken() {
		canLogInLater := errors.As(err, new(refusedAddressError)) // through its own server
		if j.NonVoters && !canLogInLater {
			return noLogin("create the login role before the node joins: see imagebuild help create-roles",
				"this node would join as a non-voter and never be promoted: "+hints.Line(err))
		}
		p.nonVoter = j.NonVoters
		j.Log.WarnContext(ctx, "joining without a check for duplicate members", "error", err)
		return nil
	}
	var members []vault.RaftServer
	err := forwarded(limited, j.Limits.Pace, func(ctx context.Context) (err error) {
		members, err = client.RaftConfiguration(ctx, j.Session.Reveal())
		return err
	})
	if err != nil {
		j.Session.renewIfRefused(err)
		if j.NonVoters {
			return noLogin(tokenHint(err), "cannot list the members: "+vault.Reason(err))
		}
		j.Log.WarnContext(ctx, "joining without a check for duplicate members", "error", vault.Reason(err))
		return nil
	}
	p.nonVoter = j.NonVoters
	return conflict(j.Identity, members)
}

// clientOf returns a client for the leader that shows this node's certificate, where the session logs in with it.
func (j *Joiner) clientOf(leader *checked) *vault.Client {
	if j.Certificate == nil || !j.Session.LogsIn() || leader.route.certificate != nil {
		return leader.client
	}
	return leader.route.client(j.Certificate)
}

// conflict reports a member with this node's id or address. One with both is this node itself, interrupted during a join.
func conflict(id node.Identity, members []vault.RaftServer) error {
	address := strings.TrimSuffix(id.ClusterAddr, "/")
	if _, host, ok := strings.Cut(address, "://"); ok {
		address = host
	}
	for _, m := range members {
		switch {
		case m.ID == id.NodeID && m.Address != address:
			return refuse("give this node empty state and data partitions, and with them a new id; if the old node no longer exists, remove its peer first",
				"the cluster has a member with this node's id (%s) at another address, %s", m.ID, m.Address)
		case m.ID != id.NodeID && m.Address == address:
			return refuse("remove that peer if its node no longer exists: sys/storage/raft/remove-peer, server_id "+m.ID,
				"the cluster has another member (%s) at this node's address, %s", m.ID, m.Address)
		}
	}
	return nil
}

func noDiscovery(context.Context, string) ([]string, error) {
	return nil, hints.With(errors.New("auto_join is unsupported here"), "use leader or srv in node.hcl")
}
