package quorum

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/vault"
)

// API sends requests to the active node, with a token. A response with another status than success is a [vault.ResponseError].
type API interface {
	Read(ctx context.Context, path string, out any) error
	Write(ctx context.Context, path string, body, out any) error
}

// Member is a server of the Raft configuration, with autopilot's view of it.
type Member struct {
	vault.RaftServer
	vault.AutopilotServer
}

// State is a cluster as its active node describes it.
type State struct {
	Members   []Member
	Tolerance int // autopilot's number of voters that the cluster can lose
}

// GetState reads the state of the cluster.
func GetState(ctx context.Context, api API) (State, error) {
	servers, err := vault.Reader(api.Read).RaftConfiguration(ctx)
	if err != nil {
		return State{}, &RequestError{What: "list the members", Err: err}
	}
	autopilot, err := vault.Reader(api.Read).AutopilotState(ctx)
	if err != nil {
		return State{}, &RequestError{What: "read the state of autopilot", Err: err}
	}
	s := State{Tolerance: autopilot.FailureTolerance}
	for _, server := range servers {
		s.Members = append(s.Members, Member{server, autopilot.Servers[server.ID]})
	}
	return s, nil
}

// Find returns the member with an id.
func (s State) Find(id string) (Member, bool) {
	return s.first(func(m Member) bool { return m.ID == id })
}

// withHealthy returns the state that the cluster would have if a voter were healthy.
func (s State) withHealthy(id string) State {
	s.Members = slices.Clone(s.Members)
	for i, m := range s.Members {
		if m.ID == id && m.Voter && !m.Healthy {
			s.Members[i].Healthy = true
			s.Tolerance++
		}
	}
	return s
}

func (s State) leader() Member {
	m, _ := s.first(func(m Member) bool { return m.Leader })
	return m
}

func (s State) first(matches func(Member) bool) (Member, bool) {
	i := slices.IndexFunc(s.Members, matches)
	if i < 0 {
		return Member{}, false
	}
	return s.Members[i], true
}

// SafeToRemove returns an [UnsafeError] if the cluster cannot lose the member id in this state. The remaining voters need a healthy quorum of their
// own. With tolerate, the cluster must also be able to survive one failure now, which is too much to ask for a member that is down already.
//
// A state that autopilot has reported is good enough for a refusal, but not for acting: see [Removal.Run].
func (s State) SafeToRemove(id string, tolerate bool) error {
	leaving, _ := s.Find(id)
	if !leaving.Voter {
		return nil
	}
	healthy, remaining := 0, 0
	for _, m := range s.Members {
		if m.Voter && m.ID != id {
			remaining++
			if m.Healthy {
				healthy++
			}
		}
	}
	all := healthy
	if leaving.Healthy {
		all++
	}
	// After a removal autopilot's tolerance may be outdated, so the voters are counted too.
	tolerance := max(min(s.Tolerance, all-majority(remaining+1)), 0)
	switch {
	case remaining == 0:
		return UnsafeError(id + " is the only voter of the cluster")
	case healthy < majority(remaining):
		return UnsafeError(fmt.Sprintf("without %s the cluster has no quorum: %d of the %d remaining voters are healthy, %d are needed",
			id, healthy, remaining, majority(remaining)))
	case tolerate && tolerance < 1:
		return UnsafeError(fmt.Sprintf("the cluster cannot lose %s: its failure tolerance is %d", id, tolerance))
	}
	return nil
}

// canMissOneMoreVoter returns an [UnsafeError] unless the healthy voters stay a quorum if the non-voter id is promoted
// while it is down.
func (s State) canMissOneMoreVoter(id string) error {
	healthy, voters := 0, 1
	for _, m := range s.Members {
		if m.Voter {
			voters++
		}
		if m.Voter && m.Healthy {
			healthy++
		}
	}
	if healthy < majority(voters) {
		return UnsafeError(fmt.Sprintf("%s is about to become a voter, and without it the cluster then has no quorum: %d of %d voters are healthy",
			id, healthy, voters))
	}
	return nil
}

func majority(voters int) int { return voters/2 + 1 }
