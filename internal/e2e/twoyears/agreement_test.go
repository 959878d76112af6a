package twoyears

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// dueWork has the words of status and of up for the same work. A group matches the nodes.
var dueWork = []struct{ difference, step *regexp.Regexp }{
	{regexp.MustCompile(`(?:Another node.hcl is in effect|A reload has not finished) on ([^.]+)\.`),
		regexp.MustCompile(`Reload the changed node.hcl on (.+), one at a time`)},
	{regexp.MustCompile(`has not been baked`), regexp.MustCompile(`Bake a new image`)},
	{regexp.MustCompile(`Sign an intermediate CA`), regexp.MustCompile(`Sign an intermediate CA`)},
}

// requireStatusToAgreeWithUp compares the two commands after each event, and after each step on the way back to 0.
func (s *story) requireStatusToAgreeWithUp() {
	s.checksAgreement = true
	s.settle()
	for _, happen := range []func() bool{
		s.reloadIsInterrupted,
		s.settingIsEdited,
		s.machinesCome,
		s.machineLosesPower,
		s.adminLeaves,
		s.machineGoes,
		s.imageIsDeleted,
		s.intermediateCAIsLost,
	} {
		if !happen() {
			s.t.Fatal("an event cannot happen")
		}
		s.settle()
	}
}

func (s *story) reloadIsInterrupted() bool {
	m := s.site.(*model)
	s.happens("A reload is interrupted before the node has kept it.")
	defer m.lock()()
	m.machines[0].isReloading = true
	return true
}

func (s *story) intermediateCAIsLost() bool {
	s.happens("The CA at which the nodes renew their certificates is deleted.")
	m := s.site.(*model)
	defer m.lock()()
	m.machines[0].data.entries[issuersPath] = toJSON(object{"default": ""})
	return true
}

// requireAgreement holds a report of status against a dry run on the same computer.
func (s *story) requireAgreement(c *computer, report statusReport, isGreen bool) {
	dry := s.run(c, up+" --dry-run")
	differences := strings.Join(report.Directory.Differences, "\n")
	isIdle := dry.status == 0 && !strings.Contains(dry.stderr, "up would do this without --dry-run")
	asksForUp := slices.ContainsFunc(report.Tasks, func(t clusterdir.Task) bool { return slices.Equal(t.Commands, []string{up}) })
	if isGreen && !isIdle {
		s.t.Errorf("status has no task, but up says:\n%s", dry.stderr)
	}
	if isIdle && (asksForUp || differences != "") {
		s.t.Errorf("up has nothing to do, but status says %q, %v", differences, report.Tasks)
	}
	plansAll := dry.status != failed && !strings.Contains(dry.stderr, "asks again") && !strings.Contains(dry.stderr, "The rest cannot be done")
	for _, work := range dueWork {
		ofStatus := subjects(work.difference, differences)
		ofUp := subjects(work.step, dry.stderr)
		if (plansAll || len(ofUp) > 0) && !slices.Equal(ofStatus, ofUp) {
			s.t.Errorf("status says %q, and up says:\n%s", differences, dry.stderr)
		}
	}
}

// subjects returns the nodes that the matches name, or one placeholder if the pattern has no group.
func subjects(pattern *regexp.Regexp, text string) []string {
	var all []string
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		if len(match) == 1 {
			return []string{"the cluster"}
		}
		all = append(all, strings.Split(match[1], ", ")...)
	}
	slices.Sort(all)
	return all
}
