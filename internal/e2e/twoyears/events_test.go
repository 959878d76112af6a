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

// The events of one group never coincide, so that the team loses at most one share and one machine at a time.
var (
	ofPeople = []event{
		{3, (*story).holderJoins},
		{2, (*story).adminJoins},
		{2, (*story).holderLeaves},
		{1, (*story).adminLeaves},
		{3, (*story).holderLosesKey},
		{1, (*story).adminLosesKey},
		{2, (*story).holderLosesKeyUnnoticed},
		{3, (*story).somebodyChangesKey},
		{1, (*story).thresholdChanges},
	}
	ofMachines = []event{
		{2, (*story).machinesCome},
		{2, (*story).machineGoes},
		{3, (*story).machineDies},
		{1, (*story).machineLosesPower},
		{2, (*story).powerFails},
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
	// These say how the first up after other events goes.
	ofCommands = []event{
		{2, (*story).upIsInterrupted},
		{1, (*story).upRunsInCI},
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
	if s.oneIn(3) {
		s.draw(ofCommands)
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
	if s.oneIn(3) {
		s.draw(ofCommands)
	}
}

func (s *story) upIsInterrupted() bool {
	s.happens("%s interrupts up.", s.onDuty.owner)
	s.interruptUp(s.onDuty.computer)
	return true
}

// interruptUp presses Ctrl-C some lines after the first step has begun.
func (s *story) interruptUp(c *computer) {
	left := s.random.IntN(12)
	hasBegun := false
	s.runUntil(c, up, func(line string) bool {
		hasBegun = hasBegun || strings.HasPrefix(line, "[1/")
		if hasBegun {
			left--
		}
		return left < 0
	})
}

func (s *story) upRunsInCI() bool {
	s.happens("A job runs up with the key of %s. Its workspace is thrown away without a commit.", s.onDuty.owner)
	s.publish(s.onDuty.computer)
	job := s.newComputer("ci", s.onDuty.key)
	defer job.discard()
	if s.oneIn(3) {
		s.interruptUp(job)
	} else {
		s.run(job, up)
	}
	return true
}
