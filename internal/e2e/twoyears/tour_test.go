package twoyears

import "slices"

// The tours leave no event to chance. The seeds combine the events, and interrupt the commands.

// tourEvents adds machines last, because they make each command slower.
func (s *story) tourEvents() {
	s.storeSecret()
	for _, file := range deletable {
		s.undergo(func(s *story) bool { return s.deleteFile(file) })
	}
	for _, e := range slices.Concat(ofFiles, ofHistory, ofPeople) {
		s.undergo(e.happen)
	}
	s.pass(int(noticeTime/day) + 1)
	s.settle()
	for _, e := range ofMachines {
		s.undergo(e.happen)
	}
	s.loseEverything()
}

func (s *story) tourAccidents() {
	for _, e := range ofAccidents {
		s.undergo(e.happen)
		s.leaveBranch()
	}
	s.loseEverything()
}

func (s *story) undergo(happen func(*story) bool) {
	s.details.Reset()
	if !happen(s) {
		s.t.Fatal("the next event cannot happen")
	}
	s.settle()
}
