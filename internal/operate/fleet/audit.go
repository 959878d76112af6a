package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Audit is what the nodes of one cluster prove about the hardening guide.
type Audit struct {
	Cluster string             `json:"cluster"`
	Guide   report.GuideSource `json:"guide_source"`
	// Gaps are why the nodes prove less than those of a complete and available cluster.
	Gaps []string `json:"gaps,omitzero"`
	// Warnings are what a reader must know whatever the results are.
	Warnings []string      `json:"warnings,omitzero"`
	Items    []report.Item `json:"items"`
}

// oldestReport is the age beyond which a report says nothing about the present. An agent verifies its host several times a minute.
const oldestReport = 5 * time.Minute

func audit(cluster Cluster, answers []answer, guide control.Guide, now time.Time) *Audit {
	a := &Audit{Cluster: cluster.Name, Guide: report.GuideSource{Name: guide.Name, Revision: guide.Revision, URL: guide.URL}}
	var subjects []report.Subject
	for _, n := range answers {
		subjects = append(subjects, report.Subject{Name: n.Name, Report: n.report, Doubt: n.doubt(now), Outage: n.outage()})
	}
	if !slices.ContainsFunc(answers, func(n answer) bool { return n.Serves }) {
		a.Gaps = append(a.Gaps, "The cluster is unavailable: no node is active.")
	}
	a.Gaps = append(a.Gaps, gaps(subjects)...)
	if missing := cluster.Size - len(answers); missing > 0 {
		a.Gaps = append(a.Gaps, fmt.Sprintf("The cluster should have %d nodes, and has only %d.", cluster.Size, len(answers)))
		subjects = append(subjects, report.Subject{Name: page.Plural(missing, "missing node", "missing nodes"), Doubt: "no machine was found"})
	}
	a.Warnings = warnings(answers)
	a.Items = report.Assess(guide.Items, subjects, now)
	return a
}

// doubt returns why the answer is no evidence of the node's present state, or "".
func (a answer) doubt(now time.Time) string {
	switch {
	case a.report == nil:
		return "the agent has sent no report"
	case a.Foreign:
		return "the server belongs to another cluster"
	}
	// The node's own clock has dated the report, and may differ from this computer's.
	age := cmp.Or(a.Clock, now).Sub(a.report.Started)
	if age.Abs() > oldestReport {
		return "the latest report is not current, but of " + when(a.report.Started)
	}
	return ""
}

// outage returns why the node's server cannot be checked, or "".
func (a answer) outage() string {
	switch {
	case a.Serves:
		return ""
	case a.State == "":
		return "the server's state is unknown"
	}
	return "the server is " + a.State
}

// gaps returns a sentence for each reason for which nodes were not checked, or not completely.
func gaps(subjects []report.Subject) []string {
	var reasons []string
	nodes := map[string][]string{} // by reason
	for _, s := range subjects {
		reason := cmp.Or(s.Doubt, s.Outage)
		if reason == "" {
			continue
		}
		if nodes[reason] == nil {
			reasons = append(reasons, reason)
		}
		nodes[reason] = append(nodes[reason], s.Name)
	}
	var sentences []string
	for _, reason := range reasons {
		sentences = append(sentences, fmt.Sprintf("On %s, %s.", strings.Join(nodes[reason], ", "), reason))
	}
	return sentences
}

func warnings(answers []answer) []string {
	var blocked []string
	inContainers := false
	images := map[string]bool{}
	for _, a := range answers {
		d := a.report
		if d == nil {
			continue
		}
		inContainers = inContainers || d.Profile.Platform == control.Container
		images[d.Host.ImageVersion+" "+d.Host.RootHash+" "+d.Baseline] = true
		if d.Verdict != check.Pass { // A site's own control need not belong to an item.
			blocked = append(blocked, a.Name)
		}
	}
	var list []string
	if len(blocked) > 0 {
		list = append(list, "On "+strings.Join(blocked, ", ")+", a must control fails or could not be checked.")
	}
	if len(images) > 1 {
		list = append(list, fmt.Sprintf("The nodes run %d different images. Each node is checked against its own image.", len(images)))
	}
	if inContainers {
		list = append(list, containerWarning)
	}
	return list
}

const containerWarning = "A container cannot meet the controls of the kernel, the disk and the firmware. " + control.ContainerWarning
