package twoyears

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/catest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// absence is a time for which nobody looks after a cluster.
type absence struct {
	name           string
	days, machines int
	// before is the last thing that happens before it, and after the first thing on the team's return. Both may be nil.
	before, after func(*story)
}

const (
	elevenYears = 4018 // days
	// shortLifetime is that of the CAs of an older directory. No absence would reach the end of a new one's.
	shortLifetime = 3650 * day
)

var absences = []absence{
	{name: "70-days-running", days: 70, machines: 1},
	{name: "70-days-off", days: 70, machines: 1, before: (*story).switchOff},
	{name: "13-months-running", days: 396, machines: 1},
	{name: "13-months-off", days: 396, machines: 3, before: (*story).switchOff},
	{name: "6-years-running", days: 2192, machines: 1},
	{name: "6-years-off", days: 2192, machines: 1, before: (*story).switchOff},
	{name: "11-years-running", days: elevenYears, machines: 1},
	{name: "11-years-off", days: elevenYears, machines: 3, before: (*story).switchOff},
	{name: "11-years-destroyed", days: elevenYears, machines: 1, before: (*story).tearDown},
	{name: "11-years-off-and-an-admin-has-left", days: elevenYears, machines: 1, before: (*story).switchOff, after: (*story).otherAdminLeaves},
}

// play lets only the machines, the repository, the backups and the people's keys outlast the absence.
func (a absence) play(s *story, template string) {
	s.begin(template)
	for len(s.machines) < a.machines {
		s.copyLastBlock()
	}
	s.settle()
	s.storeSecret()
	if a.before != nil {
		a.before(s)
	}
	s.details.Reset()
	s.days += a.days
	s.pass(a.days)
	s.happens("The team returns with new laptops. The root CA ends on %s.", s.endOfRootCA().Format(time.DateOnly))
	s.replaceLaptops()
	slices.Reverse(s.people) // The holders who cannot issue their own certificates are asked first.
	if a.after != nil {
		a.after(s)
	}
	s.settle()
	s.requireSecrets()
	if left := s.endOfRootCA().Sub(s.now()); left < shortLifetime/2 {
		s.t.Errorf("status exits with 0, although the root CA has only %d days left", left/day)
	}
}

func (s *story) switchOff() { s.powerFails() }

func (s *story) tearDown() {
	s.expect(s.onDuty.computer, destroy, 0, "")
	s.publish(s.onDuty.computer)
}

func (s *story) otherAdminLeaves() { s.adminLeaves() }

func (s *story) endOfRootCA() time.Time {
	return must.Get(certificates.Parse([]byte(s.onDuty.read("prod/" + clusterdir.ClusterCA))))[0].NotAfter
}

// withShortLivedCAs returns a copy of a template.
func (s *story) withShortLivedCAs(template string) string {
	older := &computer{home: s.dir + "/template"}
	copyTree(template, older.home)
	catest.EndCAs(clusterdir.Directory(older.path("prod")), older.path(keyFile), s.now().Add(shortLifetime))
	return older.home
}
