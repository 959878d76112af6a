package report_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var assessed = time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)

// observed is a must control of the item B1, whose outcome follows from its observations.
func observed(id string, observations ...control.Observation) check.ControlResult {
	return check.ControlResult{
		Control: control.Control{ID: id, Title: "Title of " + id, Severity: control.Must, Stage: control.StageMember, Guide: []string{"B1"}},
		Outcome: control.Worst(observations), Observations: observations,
	}
}

func reportOf(controls ...check.ControlResult) *report.Document {
	return report.New(&check.Report{Started: assessed, Controls: controls}, "")
}

func TestResultOfAnItem(t *testing.T) {
	with := func(o control.Outcome) control.Observation { return control.Observation{Outcome: o, Got: "a reason"} }
	pass := observed("a-pass", with(control.Pass))
	procedure := observed("a-procedure", control.Observation{Resource: control.Key{Kind: control.KindProcedure}, Outcome: control.NotApplicable})
	standby := observed("a-pass", control.Observation{Outcome: control.Pending, Got: host.ErrStandby.Error()})
	baked := observed("a-search", control.Observation{Outcome: control.NotApplicable, Got: resource.CheckedAtBake})
	bakedShould := baked
	bakedShould.Control.Severity = control.Should
	verity := observed("root-verity", with(control.Pass))
	node := func(controls ...check.ControlResult) report.Subject {
		return report.Subject{Report: reportOf(controls...)}
	}
	type nodes = []report.Subject
	for name, c := range map[string]struct {
		subjects nodes
		want     report.Result
	}{
		"all pass":                   {nodes{node(pass), node(pass)}, report.Verified},
		"one node fails":             {nodes{node(pass), node(observed("a-pass", with(control.Fail)))}, report.Failed},
		"waived":                     {nodes{node(pass, observed("b", with(control.Waived)))}, report.Failed},
		"unknown":                    {nodes{node(pass, observed("b", with(control.Unknown)))}, report.PartlyVerified},
		"only unknown":               {nodes{node(observed("b", with(control.Unknown)))}, report.NeedsEvidence},
		"pending":                    {nodes{node(pass, observed("b", with(control.Pending)))}, report.PartlyVerified},
		"a pass with a pending fact": {nodes{node(observed("b", with(control.Pass), with(control.Pending)))}, report.PartlyVerified},
		"a pass with an unread fact": {nodes{node(observed("b", with(control.Pass), with(control.NotApplicable)))}, report.PartlyVerified},
		"not applicable":             {nodes{node(pass, observed("b", with(control.NotApplicable)))}, report.PartlyVerified},
		"nothing to check":           {nodes{node(pass, observed("b", control.Observation{Outcome: control.NotApplicable, Moot: true}))}, report.Verified},
		"a procedure":                {nodes{node(procedure)}, report.NeedsEvidence},
		"a procedure beside a pass":  {nodes{node(pass, procedure)}, report.PartlyVerified},
		"no control":                 {nodes{node()}, report.NeedsEvidence},
		"no node":                    {nil, report.NeedsEvidence},
		"an image without a control": {nodes{node(pass), node()}, report.PartlyVerified},
		"a node without a report":    {nodes{node(pass), {Doubt: "unreachable"}}, report.PartlyVerified},
		"a stale pass":               {nodes{{Report: reportOf(pass), Doubt: "old"}}, report.NeedsEvidence},
		"a stale failure":            {nodes{{Report: reportOf(observed("b", with(control.Fail))), Doubt: "old"}}, report.Failed},
		"a pass before the sealing":  {nodes{{Report: reportOf(pass), Outage: "sealed"}}, report.NeedsEvidence},
		"the active node answers":    {nodes{node(pass), node(standby)}, report.Verified},
		"only standbys answer":       {nodes{node(standby), node(standby)}, report.NeedsEvidence},
		"baked, under dm-verity":     {nodes{node(verity, baked)}, report.Verified},
		"baked, without dm-verity":   {nodes{node(pass, baked)}, report.PartlyVerified},
		"a bake may have ignored it": {nodes{node(verity, bakedShould)}, report.PartlyVerified},
	} {
		item := report.Assess([]control.GuideItem{{ID: "B1"}}, c.subjects, assessed)[0]
		if item.Result != c.want {
			t.Errorf("%s: %s, want %s: %+v", name, item.Result, c.want, item.Checks)
		}
		if item.Result == report.NeedsEvidence && len(item.Evidence()) == 0 {
			t.Errorf("%s: no evidence is named", name)
		}
	}
}

// member is the report of a node on which everything is in order.
func member(t *testing.T, platform, version string) *report.Document {
	p := checktest.Profile()
	p.Platform = platform
	b := checktest.Compile(t, p)
	h := checktest.Member(checktest.Node(t, b), checktest.Product(t, p))
	d := report.New(check.Run(t.Context(), b, "digest", h, control.StageMember, check.Options{}), "1.2.3")
	d.Started = assessed
	d.Node.ServerVersion = version
	return d
}

func itemOf(d *report.Document, id string) report.Item {
	items := d.Assess()
	return items[slices.IndexFunc(items, func(i report.Item) bool { return i.ID == id })]
}

func TestResultsOfTheCatalogue(t *testing.T) {
	machine, cloud, container := member(t, "vm", "2.2.0"), member(t, "cloud", "2.2.0"), member(t, control.Container, "2.2.0")
	outdated, redacted := member(t, "vm", "1.21.1"), member(t, "vm", "")
	for _, c := range []struct {
		report      *report.Document
		item        string
		want        report.Result
		isMentioned string
	}{
		{machine, "B2", report.Verified, ""},
		{machine, "B4", report.Verified, ""},
		{machine, "E12", report.Verified, ""},
		{machine, "B9", report.PartlyVerified, "policy on failed logins"},
		{machine, "B13", report.PartlyVerified, "past upgrades"},
		{machine, "B21", report.PartlyVerified, "runbooks"},
		{machine, "B22", report.NeedsEvidence, "off-boarding"},
		{machine, "B23", report.PartlyVerified, "can exceed the server's max_lease_ttl"},
		{outdated, "B13", report.Failed, "gets no fixes"},
		{outdated, "E12", report.Failed, "upgrade to"},
		{redacted, "B13", report.PartlyVerified, "does not state the server's version"},
		{redacted, "E12", report.PartlyVerified, "release is unknown"},
		{cloud, "B15", report.PartlyVerified, "data-encrypted-by-provider"},
		{cloud, "E3", report.PartlyVerified, "firmware-boot-by-provider"},
		{container, "B7", report.PartlyVerified, "a container cannot meet"},
		{container, "E4", report.NeedsEvidence, "a container cannot meet"},
	} {
		item := itemOf(c.report, c.item)
		if item.Result != c.want || !strings.Contains(fmt.Sprint(item.Checks), c.isMentioned) {
			t.Errorf("%s on %s with %q: %s, want %s with %q: %+v", c.item, c.report.Profile.Platform, c.report.Node.ServerVersion, item.Result, c.want, c.isMentioned, item.Checks)
		}
	}
}

func TestControlWithTwoTitlesIsCountedOnce(t *testing.T) {
	passing := observed("a", control.Observation{Outcome: control.Pass})
	pending := observed("a", control.Observation{Outcome: control.Pending})
	pending.Control.Title = "As an earlier release has worded it"
	item := report.Assess([]control.GuideItem{{ID: "B1"}}, []report.Subject{{Report: reportOf(passing)}, {Report: reportOf(pending)}}, assessed)[0]
	if got, want := item.Summary(), "0 of 1 check passed. 1 could not be run."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEveryFormatStatesTheResults(t *testing.T) {
	d := member(t, "vm", "1.21.1")
	for format, want := range map[report.Format]string{
		report.Text: "B13  failed", report.HTML: "Not met: The server&#39;s release gets security fixes", report.JSON: `"result": "failed"`,
		report.JUnit: `name="guide.failed" value="B13 E12"`, report.SARIF: `"B13 E12"`, report.OSCAL: `"B13 E12"`,
		report.Prometheus: `hostcheck_guide_result{hostcheck_guide_result="failed",item="B13"`,
	} {
		if !strings.Contains(string(write(t, d, format, report.Options{})), want) {
			t.Errorf("%s lacks %s", format, want)
		}
	}
}

func TestPassInAnOldReportIsNoResult(t *testing.T) {
	d := must.Get(report.ReadJSON(bytes.NewReader(must.Get(os.ReadFile("../../conventions/surface/testdata/data/report.json")))))
	converted := must.Get(report.ReadJSON(bytes.NewReader(write(t, d, report.JSON, report.Options{}))))
	for _, id := range []string{"B13", "B21"} {
		g := converted.Guide[slices.IndexFunc(converted.Guide, func(g report.GuideItem) bool { return g.Item == id })]
		if g.Outcome != control.Pass || g.Result != report.PartlyVerified {
			t.Errorf("%s has the outcome %s and the result %s", id, g.Outcome, g.Result)
		}
	}
}
