package mistakes

import (
	"cmp"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// The timing of the model's servers.
const (
	electionTimeout = 10 * time.Second
	stabilization   = 10 * time.Second // until a non-voter is promoted
	holdersTime     = 7 * time.Second  // until the key holders have unsealed a server
)

// entry is an entry of a Raft log.
type entry struct {
	term uint64
	key  string // empty: it is the server's own
}

// data is what a server stores. Its slices are never changed in place.
type data struct {
	cluster string // its id
	term    uint64
	log     []entry
	members []raftdata.Peer
	peers   []raftdata.Peer // peers.json
	leftOut map[string]raftdata.Position
	removed bool
}

func (d data) last() raftdata.Position {
	if len(d.log) == 0 {
		return raftdata.Position{}
	}
	return raftdata.Position{Term: d.log[len(d.log)-1].term, Index: uint64(len(d.log))}
}

func (d data) stores(key string) bool {
	return slices.ContainsFunc(d.log, func(e entry) bool { return e.key == key })
}

// heartbeat is the last sign of life that a leader has got from a member.
type heartbeat struct {
	at    time.Time
	index uint64
}

// process is a running server.
type process struct {
	started     time.Time
	unsealed    bool
	leader      *machine
	elected     time.Time // when it last became the leader
	heard       time.Time // from the leader, or when it was unsealed
	joined      time.Time
	connections map[*process]bool // that it has established
	validCert   bool
	keyState
}

func (m *machine) raftAddress() string { return m.host + ":8201" }

func (m *machine) takesPart() bool { return m.server != nil && m.server.unsealed && !m.data.removed }

func (m *machine) isLeader() bool { return m.takesPart() && m.server.leader == m }

func (m *machine) follows() bool {
	return m.takesPart() && m.server.leader != nil && time.Since(m.server.heard) < electionTimeout
}

func (m *machine) condition() cluster.Condition {
	switch {
	case m.server == nil:
		return cluster.Down
	case m.data.removed:
		return cluster.Removed
	case len(m.data.log) == 0 && m.server.joins == nil:
		return cluster.Uninitialized
	case !m.server.unsealed && m.site.Shamir:
		return cluster.AwaitsKeys
	case !m.server.unsealed:
		return cluster.Sealed
	case m.isLeader():
		return cluster.Active
	case m.follows():
		return cluster.Standby
	}
	return cluster.Leaderless
}

// reaches reports whether packets of a new connection get from one machine to another.
func (m *machine) reaches(to *machine) bool {
	return m == to || m.connected(to) && to.document != string(wrongFirewall)
}

func (m *machine) connected(to *machine) bool {
	return to != nil && to.on() && !m.cutOff && !to.cutOff && !m.offline && !to.offline
}

// peers returns the members that this server can talk to, at the addresses that it knows. It is among them.
func (m *machine) peers() []*machine {
	var found []*machine
	for _, to := range m.site.machines {
		isMember := to.takesPart() && to.data.cluster == m.data.cluster &&
			(raftdata.State{Members: m.data.members}).Member(to.id).Address == to.raftAddress()
		established := m.server.connections[to.server] && m.connected(to)
		if to == m || isMember && (m.reaches(to) && !to.fences(m) || established) {
			found = append(found, to)
		}
	}
	return found
}

// isQuorum reports whether machines are a majority of the voters that this server knows.
func (m *machine) isQuorum(machines []*machine) bool {
	return raftdata.State{Members: m.data.members}.Quorum(func(id string) bool {
		return slices.ContainsFunc(machines, func(other *machine) bool { return other.id == id })
	})
}

// tick lets one second pass for the servers.
func (s *model) tick() {
	for _, m := range s.machines {
		m.unseal()
		if m.isLeader() {
			m.replicate()
		}
	}
	// Any server may be the first to ask for votes, so the model lets the one with the oldest log begin.
	candidates := slices.Clone(s.machines)
	slices.SortStableFunc(candidates, func(a, b *machine) int { return a.data.last().Compare(b.data.last()) })
	for _, m := range candidates {
		if m.takesPart() && !m.isLeader() && time.Since(m.server.heard) >= electionTimeout {
			m.campaign()
		}
	}
	var leaders []int
	for _, m := range s.machines[:s.stranger()] {
		m.join()
		if m.isLeader() {
			leaders = append(leaders, m.number)
		}
	}
	if len(leaders) > 1 {
		s.lapse("second cluster: the machines %v are active", leaders)
	}
}

func (m *machine) unseal() {
	if m.server == nil || m.server.unsealed || len(m.data.log) == 0 {
		return
	}
	awaitsHolders := m.site.Shamir && time.Since(m.server.started) < holdersTime
	rejectsPeers := slices.ContainsFunc(m.data.peers, func(p raftdata.Peer) bool { return p.NonVoter })
	if awaitsHolders || m.lacksShares() || rejectsPeers {
		return
	}
	if m.data.peers != nil {
		m.data.members = m.data.peers
		m.data.peers = nil
	}
	m.server.unsealed = true
	m.server.heard = time.Now()
}

func (m *machine) campaign() {
	grants := func(voter *machine) bool {
		return voter == m || !voter.follows() && voter.data.last().Compare(m.data.last()) <= 0
	}
	votes := slices.DeleteFunc(m.peers(), func(voter *machine) bool { return !grants(voter) })
	own := raftdata.State{Members: m.data.members}.Member(m.id)
	if own.ID == "" || own.NonVoter || !m.isQuorum(votes) {
		return
	}
	m.data.term = slices.MaxFunc(votes, func(a, b *machine) int { return cmp.Compare(a.data.term, b.data.term) }).data.term + 1
	m.server.leader = m
	m.server.elected = time.Now()
	clear(m.heartbeats)
	m.commit("")
}

// commit appends an entry to the leader's log, and reports whether a quorum has stored it.
func (m *machine) commit(key string) bool {
	m.data.log = append(slices.Clip(m.data.log), entry{m.data.term, key})
	return m.replicate()
}

// replicate replaces the followers' logs by the leader's. A leader without a quorum steps down.
func (m *machine) replicate() bool {
	followers := m.peers()
	outdated := slices.ContainsFunc(followers, func(f *machine) bool { return f.data.term > m.data.term })
	if outdated || !m.isQuorum(followers) {
		m.server.leader = nil
		return false
	}
	m.promote(followers)
	for _, f := range followers {
		f.data.term = m.data.term
		f.data.log = m.data.log
		f.data.members = m.data.members
		f.server.leader = m
		f.server.heard = time.Now()
		m.server.connections[f.server] = true
		m.heartbeats[f.id] = heartbeat{time.Now(), m.data.last().Index}
		f.markMember()
	}
	return true
}

func (m *machine) promote(followers []*machine) {
	for _, f := range followers {
		i := slices.Index(m.data.members, raftdata.Peer{ID: f.id, Address: f.raftAddress(), NonVoter: true})
		if i >= 0 && time.Since(f.server.joined) > stabilization {
			m.data.members = slices.Clone(m.data.members)
			m.data.members[i].NonVoter = false
			m.data.log = append(slices.Clip(m.data.log), entry{term: m.data.term})
		}
	}
}

// join plays the agent of a node without data.
func (m *machine) join() {
	if m.server == nil || len(m.data.log) > 0 {
		return
	}
	for _, leader := range m.site.machines[:m.site.stranger()] {
		taken := slices.ContainsFunc(leader.data.members, func(p raftdata.Peer) bool { return p.Address == m.raftAddress() })
		if !leader.isLeader() || !m.reaches(leader) || taken {
			continue
		}
		if m.lacksShares() {
			m.server.joins = leader.requires()
			return
		}
		leader.data.members = append(slices.Clip(leader.data.members), raftdata.Peer{ID: m.id, Address: m.raftAddress(), NonVoter: true})
		m.data.cluster = leader.data.cluster
		m.server.unsealed = true
		m.server.joined = time.Now()
		leader.commit("")
		return
	}
}

// remove takes a member out of the leader's configuration.
func (m *machine) remove(id string) bool {
	for _, f := range m.peers() {
		if f.id == id {
			f.data.removed = true
		}
	}
	m.data.members = slices.DeleteFunc(slices.Clone(m.data.members), func(p raftdata.Peer) bool { return p.ID == id })
	return m.commit("")
}

// stepDown lets another voter take over.
func (m *machine) stepDown() {
	followers := m.peers()
	for _, f := range followers {
		f.server.leader = nil
		f.server.heard = time.Now().Add(-electionTimeout)
	}
	m.server.heard = time.Now()
}
