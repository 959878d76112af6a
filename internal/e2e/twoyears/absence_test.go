package twoyears

// absence is a time for which nobody looks after a cluster.
type absence struct {
	name           string
	days, machines int
	isOff          bool
}

var absences = []absence{
	{"70-days-running", 70, 1, false},
	{"70-days-off", 70, 1, true},
	{"13-months-running", 396, 3, false},
	{"13-months-off", 396, 3, true},
	{"6-years-running", 2192, 1, false},
	{"6-years-off", 2192, 1, true},
	{"11-years-running", 4018, 1, false},
	{"11-years-off", 4018, 1, true},
}

// play lets only the machines, the repository, the backups and the people's keys outlast the absence.
func (a absence) play(s *story, template string) {
	s.begin(template)
	for len(s.machines) < a.machines {
		s.copyLastBlock()
	}
	s.settle()
	s.storeSecret()
	if a.isOff {
		s.powerFails()
	}
	s.details.Reset()
	s.days += a.days
	s.pass(a.days)
	s.happens("The team returns with new laptops.")
	s.replaceLaptops()
	s.settle()
	s.requireSecrets()
}
