//go:build slow

package faults

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// The test knows the truth about every machine, and reads the changes of the Raft configuration from the servers' logs. All of this expects the
// group's lock.

var (
	changePattern = regexp.MustCompile(`updating configuration: command=(\w+) server-id=(\w+)`)
	voterPattern  = regexp.MustCompile(`Suffrage:Voter ID:(\w+)`)
)

// noteConfiguration reads a line of a server's log.
func (w *group) noteConfiguration(line string) {
	change := changePattern.FindStringSubmatch(line)
	if change == nil {
		return
	}
	before := w.voters
	w.voters = nil
	for _, voter := range voterPattern.FindAllStringSubmatch(line, -1) {
		w.voters = append(w.voters, voter[1])
	}
	w.note("%s %s: the voters are %s", change[1], change[2], w.voters)
	if change[1] != "RemoveServer" || !slices.Contains(before, change[2]) {
		return
	}
	m := w.machine(change[2])
	w.count("removals")
	w.requireQuorum("the removal", m)
	if members := strings.Count(line, "Suffrage:"); m.leaving == 0 && members < w.size-1 {
		w.t.Errorf("a rollout has left %d of %d members", members, w.size)
	}
}

// noteStop is called when the stop on drift has stopped a server.
func (w *group) noteStop(m *machine) {
	w.note("%s is stopped for drift", m.id)
	w.count("stops")
	couldVote := m.down.IsZero() && slices.Contains(w.voters, m.id)
	if m.stopped = true; couldVote {
		w.requireQuorum("the stop", m)
	}
}

// requireQuorum fails if the voters have no quorum after the departure of m. Nobody can foresee a fault, so one that began after the departure was
// requested does not count. Strongroom's own stops always count.
func (w *group) requireQuorum(what string, m *machine) {
	var up []string
	for _, id := range w.voters {
		if v := w.machine(id); !v.stopped && !v.destroyed && (v.down.IsZero() || v.down.After(m.asked)) {
			up = append(up, id)
		}
	}
	if len(up) <= len(w.voters)/2 {
		w.t.Errorf("%s of %s at %.1f has left no quorum: of the voters %s only %s were up", what, m.id, time.Since(w.began).Seconds(), w.voters, up)
	}
}

func (w *group) machine(id string) *machine {
	return w.machines[slices.IndexFunc(w.machines, func(m *machine) bool { return m.id == id })]
}
