package quorum

import (
	"slices"
	"time"
)

// rollCall finds out which members the active node has heard from since the roll call began.
//
// A standby sends a heartbeat every five seconds. Autopilot records the age of each one every two seconds, and its API returns the last record,
// without saying when that was made. But a record that differs from the response before it was made after that earlier request was sent. The
// heartbeat therefore came no earlier than that moment less its age.
//
// A member whose disk hangs, or that Raft cannot reach, goes on sending heartbeats. So it must also have applied the log as far as the active node
// had in the first new record, which includes the write of the lock.
type rollCall struct {
	began    time.Time
	leader   string
	index    uint64    // of the active node in the first new record
	previous State     // the last response
	asked    time.Time // when it was requested
	heard    map[string]bool
}

// observe adds a state that was requested at the time asked.
func (r *rollCall) observe(s State, asked time.Time) {
	if leader := s.leader(); r.heard == nil || leader.ID != r.leader {
		// What another active node has heard says nothing about this one's connections.
		*r = rollCall{began: asked, leader: leader.ID, heard: map[string]bool{leader.ID: true}}
	}
	for _, m := range s.Members {
		before, _ := r.previous.Find(m.ID)
		age, err := time.ParseDuration(m.LastContact)
		if err != nil || before.LastContact == "" || before.LastContact == m.LastContact {
			continue
		}
		if r.index == 0 {
			r.index = s.leader().LastIndex
		}
		if m.Healthy && !r.asked.Add(-age).Before(r.began) && m.LastIndex >= r.index {
			r.heard[m.ID] = true
		}
	}
	r.previous, r.asked = s, asked
}

// present returns the last state, in which the remaining voters that have not been heard from are unhealthy, and the ids of those voters.
func (r *rollCall) present(leaving string) (s State, silent []string) {
	s = State{Members: slices.Clone(r.previous.Members), Tolerance: r.previous.Tolerance}
	for i, m := range s.Members {
		if m.ID != leaving && m.Voter && m.Healthy && !r.heard[m.ID] {
			s.Members[i].Healthy = false
			silent = append(silent, m.ID)
		}
	}
	return s, silent
}
