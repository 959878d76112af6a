package twoyears

import (
	"fmt"
	"strings"
	"time"
)

var newcomers = strings.Fields("erin frank grace heidi ivan judy kim liam mona nick olga peggy quinn rupert sybil trent")

const (
	mostPeople = 6
	// noticeTime is how long status may rely on the proof of a key that has been lost since.
	noticeTime = 90 * day
)

func (s *story) holderJoins() bool { return s.hire(&person{isHolder: true}, "a key holder") }
func (s *story) adminJoins() bool  { return s.hire(&person{isAdmin: true}, "an admin") }

func (s *story) hire(p *person, role string) bool {
	if len(s.people) == mostPeople || s.hired == len(newcomers) {
		return false
	}
	p.computer = s.newComputer(newcomers[s.hired], newKey())
	s.hired++
	s.people = append(s.people, p)
	s.happens("%s joins as %s.", p.owner, role)
	s.enter(p)
	return true
}

// spareShares is the number of shares that the team may lose. Because status was 0, all earlier losses must be repaired,
// except those that nobody can have noticed.
func (s *story) spareShares() int {
	return len(where(s.holders(), (*person).hasKey)) - s.threshold
}

// dispensable returns a colleague of the admin on duty whose key the team can do without, or nil.
func (s *story) dispensable(isAdmin bool) *person {
	candidates := where(s.people, func(p *person) bool {
		isNeeded := p == s.onDuty || p.isHolder && s.spareShares() < 1
		return p.isAdmin == isAdmin && p.hasKey() && !isNeeded
	})
	if len(candidates) == 0 {
		return nil
	}
	return pick(s, candidates)
}

func (s *story) holderLeaves() bool { return s.dismiss(s.dispensable(false)) }
func (s *story) adminLeaves() bool  { return s.dismiss(s.dispensable(true)) }

func (s *story) dismiss(p *person) bool {
	if p == nil {
		return false
	}
	needsSuccessor := p.isHolder && len(s.holders())-1 <= s.threshold
	if needsSuccessor && !s.holderJoins() {
		return false
	}
	s.happens("%s leaves, and keeps the laptop.", p.owner)
	s.giveUpComputer(p)
	s.people = where(s.people, func(other *person) bool { return other != p })
	for _, file := range p.publicFiles() {
		s.onDuty.remove(file)
	}
	return true
}

func (s *story) giveUpComputer(p *person) {
	p.discard()
	if p.isAdmin {
		s.pull(p.computer)
		s.lockedOut = append(s.lockedOut, p.computer)
	}
}

func (s *story) holderLosesKey() bool { return s.loseKey(s.dispensable(false)) }
func (s *story) adminLosesKey() bool  { return s.loseKey(s.dispensable(true)) }

func (s *story) loseKey(p *person) bool {
	if p == nil {
		return false
	}
	s.happens("%s loses the laptop with its key, and sends a new key.", p.owner)
	s.replaceKey(p)
	return true
}

func (s *story) replaceKey(p *person) {
	s.giveUpComputer(p)
	p.computer = s.newComputer(p.owner, newKey())
	p.lostKey = time.Time{}
	s.enter(p)
}

func (s *story) holderLosesKeyUnnoticed() bool {
	p := s.dispensable(false)
	if p == nil {
		return false
	}
	s.happens("%s loses the key, and does not notice it.", p.owner)
	p.lostKey = s.now()
	return true
}

func (s *story) somebodyChangesKey() bool {
	p := pick(s, where(s.holders(), (*person).hasKey))
	s.happens("%s gets a new laptop with a new key, and still has the old key.", p.owner)
	next := s.newComputer(p.owner, newKey())
	next.write("old.key", p.key.String())
	if s.run(next, "imagebuild shares move prod --from old.key").status != 0 {
		s.t.Errorf("%s cannot move the share", p.owner)
		return true
	}
	next.remove("old.key")
	s.giveUpComputer(p)
	p.computer = next
	s.publish(next)
	s.pull(s.onDuty.computer)
	return true
}

func (s *story) thresholdChanges() bool {
	switch {
	case s.threshold > 2:
		s.threshold--
	case s.spareShares() > 1:
		s.threshold++
	default:
		return false
	}
	s.happens("The team wants the threshold %d.", s.threshold)
	s.onDuty.write("prod/keys/threshold.txt", fmt.Sprintln(s.threshold))
	return true
}
