package twoyears

import (
	"slices"
	"strings"
)

// event changes the world, and reports false if it cannot happen now, or would destroy too much.
type event struct {
	weight int
	happen func(*story) bool
}

// The events of one group never coincide, so that the team loses at most one share and one machine at a time. Each can
// happen after those before it.
var (
	ofPeople = []event{
		{1, (*story).thresholdChanges},
		{3, (*story).holderJoins},
		{2, (*story).adminJoins},
		{2, (*story).holderLeaves},
		{1, (*story).adminLeaves},
		{3, (*story).holderLosesKey},
		{1, (*story).adminLosesKey},
		{2, (*story).holderLosesKeyUnnoticed},
		{3, (*story).somebodyChangesKey},
	}
	ofMachines = []event{
		{2, (*story).machinesCome},
		{3, (*story).machineDies},
		{1, (*story).machineLosesPower},
		{2, (*story).powerFails},
		{2, (*story).machineGoes},
	}
	ofFiles = []event{
		{2, (*story).settingIsEdited},
		{3, (*story).fileIsDeleted},
		{1, (*story).cloneIsCleaned},
		{1, (*story).imageIsDeleted},
		{1, (*story).backupRots},
		{2, (*story).laptopIsReinstalled},
	}
	// These need a clean clone and a cluster that serves.
	ofHistory = []event{
		{2, (*story).editsAreMerged},
		{2, (*story).changeIsReverted},
		{1, (*story).changeFails},
		{2, (*story).oldCopyIsApplied},
	}
)

func (s *story) drawEvents() {
	chapters := [][][]event{
		{ofPeople}, {ofPeople}, {ofPeople}, {ofMachines}, {ofMachines}, {ofFiles}, {ofFiles}, {ofHistory},
		{ofPeople, ofMachines}, {ofPeople, ofFiles}, {ofMachines, ofFiles},
	}
	for _, group := range pick(s, chapters) {
		s.draw(group)
	}
	if s.oneIn(4) {
		s.upRunsInCI()
	}
}

func (s *story) draw(group []event) {
	var lots []event
	for _, e := range group {
		lots = append(lots, slices.Repeat([]event{e}, e.weight)...)
	}
	for _, i := range s.random.Perm(len(lots)) {
		if lots[i].happen(s) {
			return
		}
	}
}

// changePlans draws what happens between init and the first start.
func (s *story) changePlans() {
	if s.oneIn(3) {
		s.machinesCome()
	}
	if s.oneIn(3) {
		s.holderLosesKey()
		s.holderJoins()
	}
	if s.oneIn(4) {
		s.upRunsInCI()
	}
}

// interruption is a Ctrl-C in one of the next runs of up, some lines after its first step has begun.
type interruption struct{ run, line int }

func (s *story) drawInterruption() {
	s.pending = interruption{}
	if s.oneIn(2) {
		s.pending = interruption{run: pick(s, []int{1, 1, 1, 2, 2, 3, 4, 5}), line: s.random.IntN(16)}
	}
}

func (s *story) runUp(c *computer, command string) result {
	s.pending.run--
	if s.pending.run != 0 {
		return s.run(c, command)
	}
	hasBegun := false
	return s.runUntil(c, command, func(line string) bool {
		hasBegun = hasBegun || strings.HasPrefix(line, "[1/")
		// The lines within a step may come in any order, and the short stories must repeat exactly.
		counts := strings.HasPrefix(line, "[") || !isShort(s.seed)
		if hasBegun && counts {
			s.pending.line--
		}
		return s.pending.line < 0
	})
}

func (s *story) upRunsInCI() {
	s.happens("A job runs up with the key of %s. Its workspace is thrown away without a commit.", s.onDuty.owner)
	s.publish(s.onDuty.computer)
	job := s.newComputer("ci", s.onDuty.key)
	defer job.discard()
	s.drawInterruption()
	s.runUp(job, up)
}
