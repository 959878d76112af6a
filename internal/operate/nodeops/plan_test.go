package nodeops

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// member is a leaderless member of a cluster of five, which are named a to e.
func member(id string, term, index uint64, changes ...func(*messages.Survey)) Member {
	s := messages.Survey{Node: operator.Node{NodeID: id}, Cluster: "prod", Address: id + ":8201", Condition: cluster.Leaderless}
	s.Raft.Last = raftdata.Position{Term: term, Index: index}
	for _, other := range "abcde" {
		s.Raft.Members = append(s.Raft.Members, raftdata.Peer{ID: string(other), Address: string(other) + ":8201"})
	}
	for _, change := range changes {
		change(&s)
	}
	return Member{Node: &nodeclient.Node{Address: id}, Result: s}
}

func TestPlanOfARecovery(t *testing.T) {
	moved := func(s *messages.Survey) { s.Address = "new-" + s.Address }
	held := func(s *messages.Survey) { s.Held = true }
	alone := func(s *messages.Survey) { s.Raft.Members = []raftdata.Peer{{ID: s.NodeID, Address: s.Address}} }
	active := func(s *messages.Survey) { s.Condition, s.Leader = cluster.Active, s.Address }
	sees := func(running ...string) func(*messages.Survey) {
		return func(s *messages.Survey) { s.Running = running }
	}
	damaged := func(s *messages.Survey) { s.Problem = "damaged" }
	removed := func(s *messages.Survey) { s.Raft.Removed = true }
	pending := func(s *messages.Survey) { s.Raft.Pending = true }
	lastIsNonVoter := func(s *messages.Survey) { s.Raft.Members[4].NonVoter = true }
	// wentOn makes a node one that was recovered alone when its log ended at a position.
	wentOn := func(term, index uint64) func(*messages.Survey) {
		return func(s *messages.Survey) {
			before := raftdata.State{Last: raftdata.Position{Term: term, Index: index}, Members: s.Raft.Members}
			alone(s)
			s.Raft.LeftOut = before.Leaving(s.Raft.Members)
		}
	}
	// keptWith makes a node one that a recovery has kept with these members, and that has seen no election since.
	keptWith := func(ids ...string) func(*messages.Survey) {
		return func(s *messages.Survey) {
			before := s.Raft
			s.Raft.Members = where(before.Members, func(p raftdata.Peer) bool { return slices.Contains(ids, p.ID) })
			s.Raft.LeftOut = before.Leaving(s.Raft.Members)
		}
	}
	is := func(c cluster.Condition) func(*messages.Survey) { return func(s *messages.Survey) { s.Condition = c } }
	hasCopy := func(s *messages.Survey) {
		s.Raft.Copies = []raftdata.Copy{{Name: "copy", Last: raftdata.Position{Term: 5, Index: 150}}}
	}
	unasked := func(err error) Member { return Member{Node: &nodeclient.Node{Address: "e"}, Err: err} }
	dead := Member{Node: &nodeclient.Node{Address: "e"}, Err: errors.New("no route")}
	for name, c := range map[string]struct {
		members []Member
		request Request
		want    string // the plan, or a part of the error
	}{
		"the later term wins": {members: []Member{member("a", 5, 100), member("b", 6, 98), dead},
			want: "hold a, recover b, release , reset a, 3 missing"},
		"an older log is kept on request, and the newer one is not destroyed": {
			members: []Member{member("a", 5, 100), member("b", 6, 98)}, request: Request{Keep: "a"},
			want: "hold b, recover a, release , reset , 3 missing"},
		"unreadable data may be more recent": {members: []Member{member("a", 5, 9), member("b", 0, 0, damaged)},
			want: "b may have a more recent log"},
		"unreadable data is not destroyed": {members: []Member{member("a", 5, 9), member("b", 0, 0, damaged)}, request: Request{Keep: "a"},
			want: "hold b, recover a, release , reset , 3 missing"},
		"a quorum does not need unreadable data": {
			members: []Member{member("a", 5, 9, moved), member("b", 5, 9), member("c", 5, 9), member("d", 0, 0, damaged)},
			want:    "hold abcd, recover abc, release , reset , 2 missing"},
		"a removed or empty node is not chosen": {members: []Member{member("a", 5, 5, removed), member("b", 5, 5), member("c", 0, 0)},
			want: "hold a, recover b, release , reset a, 2 missing"},
		"the more recent log of a removed node is not given up unasked": {members: []Member{member("a", 9, 9, removed), member("b", 5, 5)},
			want: "a has a more recent log, and b lacks at least 4 of its log entries"},
		"the admin is told what a choice costs": {members: []Member{member("a", 5, 100), member("b", 5, 150)}, request: Request{Keep: "a"},
			want: "a lacks at least 50 of its log entries"},
		"older logs that could win the election start after it": {
			members: []Member{member("d", 5, 9, moved), member("e", 5, 9, moved), member("a", 5, 59, moved)},
			want:    "hold ade, recover ad, release e, reset , 2 missing"},
		"a non-voter becomes a voter": {
			members: []Member{member("a", 5, 9, moved, lastIsNonVoter), member("b", 5, 9), member("c", 5, 9), member("e", 5, 9)},
			want:    "hold abce, recover abce, release , reset , 1 missing [e becomes a voter"},
		"a peers.json that the server has rejected is written again": {
			members: []Member{member("a", 5, 9, pending, lastIsNonVoter), member("b", 5, 9, pending), member("c", 5, 9, pending)},
			want:    "hold abc, recover abc"},
		"two nodes at one address are refused before any is stopped": {
			members: []Member{member("a", 5, 9), member("b", 5, 9), member("c", 5, 9, func(s *messages.Survey) { s.Address = "b:8201" })},
			want:    "correct cluster_addr"},
		"the node to keep is never reset": {members: []Member{member("a", 4, 60, alone, active), member("b", 9, 5000, held)},
			request: Request{Keep: "b"}, want: "cannot keep b"},
		"a node that was spared is not reset unasked, although the cluster's log has outgrown it": {
			members: []Member{member("a", 7, 900, wentOn(5, 100), active), member("b", 5, 150, held)},
			want:    "a lacks at least 50 of its log entries\n  hint: --keep a"},
		"a node that was spared is reset on request": {
			members: []Member{member("a", 7, 900, wentOn(5, 100), active), member("b", 5, 150, held)}, request: Request{Keep: "a"},
			want: "reset b, 0 missing [b was left out"},
		"a later term does not hide what a recovery has left out": {
			members: []Member{member("a", 7, 900, wentOn(5, 100)), member("b", 5, 150), member("c", 5, 150), member("d", 5, 150)},
			want:    "b was left out of a recovery"},
		"a node that was prepared to be alone is not started beside an active node": {
			members: []Member{member("a", 5, 9, wentOn(5, 9), pending, held), member("b", 6, 12, active)},
			want:    "release , reset a"},
		"a node of another cluster with the same name is not chosen": {
			members: []Member{member("a", 5, 9), member("x", 8, 80, alone)}, want: "a may belong to another cluster"},
		"a node that is not selected is asked, but not changed": {members: []Member{member("a", 5, 9), member("b", 5, 50)},
			request: Request{Only: []string{"a"}}, want: "must also change"},
		"a failing name server is no proof of death": {members: []Member{member("a", 5, 9), unasked(&net.DNSError{IsTimeout: true})},
			want: "e could not be asked"},
		"a node that refuses the client is alive": {
			members: []Member{member("a", 5, 9), unasked(operator.Errorf(operator.Unauthenticated, "", "no"))}, want: "e could not be asked"},
		"the name of a deleted machine is not found": {members: []Member{member("a", 5, 9), unasked(&net.DNSError{IsNotFound: true})},
			want: "recover a"},
		"recovery mode destroys nothing": {members: []Member{member("a", 5, 9), member("b", 5, 8)}, request: Request{Action: messages.RecoveryMode},
			want: "hold b, recover a, release , reset , 3 missing"},
		"a quorum at new addresses is kept": {members: []Member{member("a", 5, 9, moved), member("b", 5, 9, moved), member("c", 5, 8)},
			want: "hold abc, recover abc, release , reset , 2 missing"},
		"a quorum at its addresses needs no recovery": {members: []Member{member("a", 5, 9), member("b", 5, 9), member("c", 5, 9)},
			want: "their addresses have not changed"},
		"a leader that only one node sees": {members: []Member{member("a", 5, 9), member("b", 5, 8, func(s *messages.Survey) { s.Leader = "c:8201" })},
			want: "an active node at c:8201, which b can see"},
		"a second run keeps the choice of the first": {
			members: []Member{member("a", 5, 9, held), member("b", 5, 9, held, alone, func(s *messages.Survey) { s.Raft.Pending = true })},
			want:    "hold ba, recover b, release , reset a, 0 missing"},
		"a second run resets the others": {members: []Member{member("a", 5, 9, held), member("b", 6, 12, alone, active)},
			want: "hold , recover , release , reset a, 0 missing"},
		"a member that was only cut off is reset": {members: []Member{member("a", 5, 9), member("b", 6, 12, alone, active)},
			want: "hold , recover , release , reset a, 0 missing"},
		"a second run releases a member": {members: []Member{member("a", 5, 9, held), member("b", 6, 12, active)},
			want: "hold , recover , release a, reset , 0 missing"},
		"a member that only the client cannot reach": {members: []Member{member("a", 5, 9, sees("a:8201", "e:8201")), dead},
			want: "the server of the member e is running"},
		"a member that only the client cannot reach is left out on request": {
			members: []Member{member("a", 5, 9, sees("e:8201")), dead}, request: Request{Keep: "a"},
			want: "hold , recover a, release , reset , 4 missing"},
		"a survivor has the address of a dead member": {
			members: []Member{member("a", 5, 9, sees("e:8201"), func(s *messages.Survey) { s.Address = "e:8201" })},
			want:    "hold , recover a, release , reset , 4 missing"},
		"a quorum returns while the recovered node is sealed": {
			members: []Member{member("a", 6, 12, alone), member("b", 5, 9), member("c", 5, 9), member("d", 5, 9)},
			want:    "hold abcd, recover a, release , reset bcd, 0 missing"},
		"the others are held, and the recovered node is sealed": {
			members: []Member{member("a", 6, 12, alone), member("b", 5, 9, held)}, want: "unseal or restart"},
		"a node that was recovered alone is not merged with a longer log": {
			members: []Member{member("a", 6, 120, alone), member("b", 6, 200, held), member("c", 6, 200, held)},
			want:    "a was recovered without b"},
		"a node that was recovered alone is not reset for a longer log": {
			members: []Member{member("a", 6, 120, alone), member("b", 6, 200, held)}, want: "a was recovered without b"},
		"a quorum does not go on without a member that may be alive": {
			members: []Member{member("a", 5, 9, held), member("b", 5, 9, held), member("c", 5, 9, held), unasked(&net.DNSError{IsTimeout: true})},
			want:    "e could not be asked"},
		"a second run does not go on without a member that the first has counted on": {
			members: []Member{member("d", 5, 9, keptWith("a", "d", "e")), member("e", 5, 9, held)},
			want:    "an unfinished recovery has counted on the member a"},
		"a second run does not go on without a member whose data has become unreadable": {
			members: []Member{member("d", 5, 9, keptWith("a", "d", "e")), member("e", 5, 9, held), member("a", 0, 0, damaged)},
			want:    "an unfinished recovery has counted on the member a"},
		"a node whose return to a copy was interrupted is not overlooked": {
			members: []Member{member("a", 0, 0, held, hasCopy), member("b", 5, 100)}, want: "imagebuild node recover undo --keep a"},
		"a sealed node that was left out is reset": {
			members: []Member{member("a", 6, 12, wentOn(5, 9), active), member("b", 5, 9, is(cluster.Sealed)), member("c", 5, 9, is(cluster.Down))},
			want:    "reset bc"},
		"a node that is joining is not reset": {
			members: []Member{member("a", 6, 12, alone, active), member("b", 0, 0, is(cluster.AwaitsKeys))}, want: "needs no recovery"},
		"a node returns to its copy although another one is active": {
			members: []Member{member("a", 6, 12, active), member("b", 5, 9, hasCopy)}, request: Request{Action: messages.Undo, Keep: "b"}, want: "recover b"},
		"a clone is not taken for the member": {
			members: []Member{member("a", 5, 9), {Node: &nodeclient.Node{Address: "x"}, Result: member("a", 5, 9).Result}},
			want:    "a and x have the same node id"},
		"two active nodes": {members: []Member{member("a", 5, 9, active), member("b", 6, 12, alone, active), member("c", 5, 9, held)},
			want: "both a and b are active"},
		"two clusters": {members: []Member{member("a", 5, 9), member("b", 5, 9, func(s *messages.Survey) { s.Cluster = "test" })},
			want: `the clusters "prod" and "test"`},
		"no room for a copy":    {members: []Member{member("a", 5, 9, func(s *messages.Survey) { s.Raft.NoRoom = "it is full" })}, want: "a: it is full"},
		"nobody answers":        {members: []Member{dead}, want: "no node has answered"},
		"nobody has data":       {members: []Member{member("a", 0, 0)}, want: "restore a backup"},
		"the kept node is dead": {members: []Member{member("a", 5, 9), dead}, request: Request{Keep: "e"}, want: "e does not answer"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.request.Action == "" {
				c.request.Action = messages.SetPeers
			}
			p, err := NewPlan(c.members, c.request)
			ids := func(members []Member) (out string) {
				for _, m := range members {
					out += m.Result.NodeID
				}
				return out
			}
			got := fmt.Sprintf("hold %s, recover %s, release %s, reset %s, %d missing %s",
				ids(p.Hold), ids(p.Recover), ids(p.Release), ids(p.Reset), len(p.Missing), p.Warnings)
			if err != nil {
				got = hints.Render(err)
			} else if len(p.Recover) > 0 {
				if err := (messages.RecoverParameters{Action: p.Action, Peers: p.Peers}).Validate(); err != nil {
					t.Error(err)
				}
			}
			for _, peer := range p.Peers {
				if peer.NonVoter {
					t.Errorf("peers.json contains the non-voter %s", peer.ID)
				}
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestOnlyDataThatTheClusterHasIsDestroyedForLackOfRoom(t *testing.T) {
	active := member("a", 7, 900, func(s *messages.Survey) {
		s.Condition, s.Leader = cluster.Active, s.Address
		s.Raft.Members = s.Raft.Members[:1]
		s.Raft.LeftOut = map[string]raftdata.Position{"b": {Term: 5, Index: 100}, "c": {Term: 5, Index: 100}}
	})
	p, err := NewPlan([]Member{active, member("b", 5, 150), member("c", 5, 100)}, Request{Action: messages.SetPeers, Keep: "a", NoCopy: true})
	if err != nil {
		t.Fatal(err)
	}
	steps := strings.Join(p.Steps(), " ")
	if !strings.Contains(steps, "set the data on b aside") || !strings.Contains(steps, "destroy the data on c,") {
		t.Error(steps)
	}
}

func TestInvalidPeersAreRefused(t *testing.T) {
	a := raftdata.Peer{ID: "a", Address: "a:8201"}
	for name, peers := range map[string][]raftdata.Peer{
		"none":             nil,
		"no voter":         {{ID: "a", Address: "a:8201", NonVoter: true}},
		"no port":          {{ID: "a", Address: "a"}},
		"no id":            {{Address: "a:8201"}},
		"an id twice":      {a, {ID: "a", Address: "b:8201"}},
		"an address twice": {a, {ID: "b", Address: "a:8201"}},
	} {
		if (messages.RecoverParameters{Action: messages.SetPeers, Peers: peers}).Validate() == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
