package cluster

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
)

// update changes the status and reports it, when something has changed.
func (j *Joiner) update(change func(*Status)) {
	j.mu.Lock()
	s := j.status
	s.Peers = slices.Clone(s.Peers)
	change(&s)
	s.Reason = page.Printable(s.Reason) // contains texts of other machines
	if s.State != j.status.State {
		s.Since = time.Now()
	}
	same := s.State == j.status.State && s.Reason == j.status.Reason && s.Hint == j.status.Hint && s.Leader == j.status.Leader &&
		s.Voter == j.status.Voter && slices.Equal(s.Peers, j.status.Peers) && s.SealChange == j.status.SealChange &&
		slices.Equal(s.Obstacles, j.status.Obstacles) && slices.Equal(s.Unchecked, j.status.Unchecked)
	j.status = s
	j.mu.Unlock()
	if !same && j.Report != nil {
		j.Report(s)
	}
}

// enter starts a state. A pass that repeats a failed one is not reported until it comes further: the status stays the reason of
// that failure.
func (j *Joiner) enter(state State, reason string) {
	j.state = state
	if j.repeating() {
		return
	}
	j.update(func(s *Status) { s.State, s.Reason, s.Hint = state, reason, "" })
}

func (j *Joiner) repeating() bool {
	return j.failedAt != "" && j.state != Ready && slices.Index(States, j.state) <= slices.Index(States, j.failedAt)
}

// fail reports why a pass failed. A state that waits for people stays.
func (j *Joiner) fail(err error) error {
	r := asRefusal(err)
	if j.mayAwaitBootstrap(r) {
		j.failedAt = j.state
		j.update(func(s *Status) {
			s.State = Prove
			s.Reason = "waits until the cluster lets this node log in"
			s.Hint = ""
		})
		return r
	}
	state := Failed
	switch {
	case r.unfit:
		state = Unfit
	case r.Final:
		state = Refused
	case j.state == Held, j.state == NoneYet, j.state == Blocked, j.state == Unseal:
		state = j.state
	}
	j.failedAt = j.state
	j.update(func(s *Status) { s.State, s.Reason, s.Hint = state, r.Reason, r.hint })
	return r
}

// waiting reports the reason of a wait.
func (j *Joiner) waiting(err error) {
	if err == nil || j.repeating() {
		return
	}
	r := asRefusal(err)
	j.update(func(s *Status) { s.Reason, s.Hint = r.Reason, r.hint })
}
