package raftdata

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Peer is a member of a Raft configuration, in the form of peers.json.
type Peer struct {
	ID       string `json:"id"`
	Address  string `json:"address"` // host:port
	NonVoter bool   `json:"non_voter"`
}

// Position is the place of an entry in the Raft log.
type Position struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Compare orders positions as an election does. The term comes first, because a deposed leader can have a longer log
// whose end was never acknowledged.
func (p Position) Compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index))
}

// Copy is a copy of the Raft data that a recovery has kept.
type Copy struct {
	Taken time.Time `json:"taken"`
	Bytes int64     `json:"bytes"`
	Name  string    `json:"name,omitempty"`
	Last  Position  `json:"last,omitzero"` // zero: it cannot be read
	// Undone marks data that a return to another copy has replaced.
	Undone bool `json:"undone,omitempty"`
}

// State describes the data of one server.
type State struct {
	Last Position `json:"last"` // zero: the server has no data
	// Members is the Raft configuration, or the content of peers.json if the server has not applied that file yet.
	Members []Peer `json:"members,omitempty"`
	Pending bool   `json:"pending,omitempty"` // peers.json exists
	Removed bool   `json:"removed,omitempty"` // the server has recorded its removal from the cluster
	Copies  []Copy `json:"copies,omitempty"`  // the oldest first
	NoRoom  string `json:"no_room,omitempty"` // why a recovery could not keep its copy
	// NoRoomHint is the remedy for NoRoom.
	NoRoomHint string `json:"no_room_hint,omitempty"`
	// LeftOut are the members that recoveries of this server have left out, and where its log ended at that time.
	LeftOut map[string]Position `json:"left_out,omitempty"`
	// Keys is the only field that the step [ReadKeys] sets, and no other step sets it.
	Keys Keys `json:"keys,omitzero"`

	barrier Barrier // is read together with Keys, and never leaves the process
}

// PartedFrom returns where the log ended when a recovery left a member out.
func (s State) PartedFrom(id string) (at Position, parted bool) {
	at, recorded := s.LeftOut[id]
	return at, recorded && !s.Lists(id)
}

// Leaving returns [State.LeftOut] as it is after a recovery with these peers.
func (s State) Leaving(peers []Peer) map[string]Position {
	record := map[string]Position{}
	maps.Copy(record, s.LeftOut)
	for _, member := range s.Members {
		record[member.ID] = s.Last
	}
	for _, peer := range peers {
		delete(record, peer.ID)
	}
	return record
}

// CopyFor returns the copy with a name. Without one, it returns the newest copy that is not [Copy.Undone], so that a
// return which is repeated chooses the same copy.
func (s State) CopyFor(name string) (Copy, error) {
	for _, c := range slices.Backward(s.Copies) {
		isDefault := name == "" && !c.Undone
		if isDefault || name != "" && c.Name == name {
			return c, nil
		}
	}
	if name != "" {
		return Copy{}, hints.With(fmt.Errorf("this node has no copy named %.40q", name),
			"imagebuild node recover undo --keep NODE --dry-run lists the copies")
	}
	return Copy{}, errors.New("this node has no copy of the Raft data")
}

// Member returns the member with an id, or the zero value.
func (s State) Member(id string) Peer {
	for _, p := range s.Members {
		if p.ID == id {
			return p
		}
	}
	return Peer{}
}

// Lists reports whether the Raft configuration contains a node.
func (s State) Lists(id string) bool {
	return slices.ContainsFunc(s.Members, func(p Peer) bool { return p.ID == id })
}

// Quorum reports whether the voters for which counts is true are a majority of all voters.
func (s State) Quorum(counts func(id string) bool) bool {
	voters, counted := 0, 0
	for _, p := range s.Members {
		if !p.NonVoter {
			voters++
			if counts(p.ID) {
				counted++
			}
		}
	}
	return counted > voters/2
}

// Step is one thing that can be done to the data.
type Step string

// All steps but Inspect, ReadKeys, Discard and Forget require a stopped server. Each can be interrupted, and done again.
const (
	Inspect  Step = "inspect"   // changes nothing
	ReadKeys Step = "read-keys" // changes only the record of the keys that were seen
	Recover  Step = "recover"   // keeps a copy, and writes peers.json
	Undo     Step = "undo"      // sets the data aside as a copy, and replaces it by an earlier copy
	Discard  Step = "discard"   // deletes the copies
	Forget   Step = "forget"    // destroys the key shares that the node remembers
	Destroy  Step = "destroy"   // deletes the data and the copies
	SetAside Step = "set-aside" // turns the data into a copy
)

// Request asks for a step. The answer is the [State] after it.
type Request struct {
	Step   Step   `json:"step"`
	Peers  []Peer `json:"peers,omitempty"`   // for Recover
	Copy   string `json:"copy,omitempty"`    // for Undo, as for [State.CopyFor]
	NoCopy bool   `json:"no_copy,omitempty"` // for Recover and Undo

	Announce *Announcement `json:"announce,omitempty"` // for ReadKeys
}
