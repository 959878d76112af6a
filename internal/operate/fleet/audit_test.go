package fleet

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// healthyAnswers are those of three nodes whose controls prove the item B4.
func healthyAnswers() []answer {
	var answers []answer
	for _, name := range []string{"prod-1", "prod-2", "prod-3"} {
		d := document("id-of-"+name, noon)
		d.Profile.Server = "openbao"
		d.Node.ServerVersion = "2.7.0"
		for i := range d.Controls {
			d.Controls[i].Guide = []string{"B4"}
			d.Controls[i].Stage = control.StageMember
		}
		answers = append(answers, answer{Agent: Agent{Name: name, Address: name + ":9810", State: "standby", Serves: true}, report: d})
	}
	return answers
}

func audited(answers []answer) *Fleet {
	return fromAnswers(Cluster{Name: "prod", Size: 3}, answers, must.Get(hardening.Guide()), noon)
}

func TestAuditClaimsOnlyWhatTheNodesProve(t *testing.T) {
	for name, c := range map[string]struct {
		change func([]answer)
		nodes  int
		want   report.Result
		says   string
	}{
		"healthy": {func([]answer) {}, 3, report.Verified, "<strong>1 of 36 items verified, 0 failed"},
		"missing": {func([]answer) {}, 2, report.PartlyVerified, "should have 3 nodes, and has only 2"},
		"unreachable": {func(a []answer) { a[1] = answer{Agent: Agent{Name: "prod-2"}, problem: "refused"} },
			3, report.PartlyVerified, "On prod-2, the agent has sent no report."},
		"stale": {func(a []answer) { a[0].report.Started = noon.Add(-time.Hour) },
			3, report.PartlyVerified, "On prod-1, the latest report is not current"},
		"another clock": {func(a []answer) {
			a[0].Clock = noon.Add(-time.Hour)
			a[0].report.Started = a[0].Clock
		}, 3, report.Verified, "<strong>1 of 36"},
		"foreign": {func(a []answer) { a[2].Foreign = true }, 3, report.PartlyVerified, "belongs to another cluster"},
		"sealed": {func(a []answer) {
			for i := range a {
				a[i].State = "sealed"
				a[i].Serves = false
			}
		}, 3, report.NeedsEvidence, "no node is active. On prod-1, prod-2, prod-3, the server is sealed."},
		"a failure":         {func(a []answer) { a[2].report.Controls[0].Outcome = control.Fail }, 3, report.Failed, "Not met: Title of memory-swap-off"},
		"two images":        {func(a []answer) { a[2].report.Host.RootHash = "other" }, 3, report.Verified, "2 different images"},
		"one name twice":    {func(a []answer) { a[2].Name = "prod-2" }, 3, report.Verified, "prod-2 at prod-3:9810"},
		"a container":       {func(a []answer) { a[0].report.Profile.Platform = control.Container }, 3, report.Verified, control.ContainerWarning},
		"support has ended": {func(a []answer) { a[2].report.Node.ServerVersion = "2.6.2" }, 3, report.Verified, `Failed: <a href="#guide-B13">`},
	} {
		answers := healthyAnswers()
		c.change(answers)
		f := audited(answers[:c.nodes])
		swap := f.Audit.Items[slices.IndexFunc(f.Audit.Items, func(i report.Item) bool { return i.ID == "B4" })]
		if swap.Result != c.want {
			t.Errorf("%s: B4 is %s, want %s", name, swap.Result, c.want)
		}
		page := string(written(t, f))
		if !strings.Contains(page, c.says) {
			t.Errorf("%s: the page lacks %q", name, c.says)
		}
		nodeIsUnchecked := c.want == report.PartlyVerified || c.want == report.NeedsEvidence
		if strings.Contains(page, "Incomplete") != nodeIsUnchecked {
			t.Errorf("%s: the headline is %q", name, f.Audit.Headline())
		}
	}
}

func TestAuditPageNamesTheClusterAndFoldsEveryItem(t *testing.T) {
	header, rest, _ := strings.Cut(string(written(t, audited(healthyAnswers()))), "</header>")
	for _, want := range []string{"Cluster prod", "prod-1", "prod-3", "OpenBao 2.7.0", "supported", "2026-03-04 12:00 UTC", "3 pass"} {
		if !strings.Contains(header, want) {
			t.Errorf("the header lacks %q", want)
		}
	}
	if rows := strings.Count(rest, `<details class="row item" id=`); rows != 36 || strings.Contains(rest, " open>") {
		t.Errorf("%d rows, or some are expanded", rows)
	}
	if strings.Contains(rest, "drift") {
		t.Error("the page of one moment speaks of drift")
	}
}

func TestAuditPageShowsWhatNodesSendAsText(t *testing.T) {
	for _, s := range []string{`"><script>alert(1)</script>`, "</style></title><img src=x>", "\x1b[2J\u202e", "%s%d", "\xff\xfe", "' onclick='alert(1)"} {
		answers := healthyAnswers()
		answers[0].Agent = Agent{Name: s, State: s}
		answers[1] = answer{Agent: Agent{Name: s + s}, problem: s}
		d := answers[0].report
		d.Host = report.Host{NodeID: s, ImageID: s, ImageVersion: s, RootHash: s}
		d.Baseline = s
		d.Profile.Server = s
		d.Node.ServerVersion = s
		d.Controls[0].Title = s
		d.Controls[0].Outcome = control.Fail
		d.Controls[0].Observations = []report.Observation{{Outcome: control.Fail, Source: s, Want: s, Got: s}}
		d.Controls[1].Outcome = control.NotApplicable
		d.Controls[1].Observations = []report.Observation{{Resource: "procedure:a", Outcome: control.NotApplicable, Got: s}}
		if problem := unsafe(written(t, audited(answers))); problem != "" {
			t.Errorf("%q: %s", s, problem)
		}
	}
}

func TestPageOfSavedReportsShowsWhatTheVerdictHides(t *testing.T) {
	d := healthyAnswers()[0].report
	d.Profile.Platform = control.Container
	d.Controls[0].Outcome = control.NotApplicable
	d.Node.ServerVersion = "2.5.5"
	d.Join = &report.Join{State: "unseal"}
	dir := t.TempDir()
	save(t, dir, "a.json", d)
	save(t, dir, "b.json", document("b", noon.Add(-48*time.Hour)))
	page := string(written(t, must.Get(FromFolder(dir, nil))))
	for _, want := range []string{
		`class="verdict unknown"`, "1 not applicable", control.ContainerWarning, "1 node is sealed", "support has ended",
		"more than a day older", "drift between two reports is not known",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestNoticesNameTheFailedItems(t *testing.T) {
	answers := healthyAnswers()
	if notices := audited(answers).Audit.Notices(); notices != nil {
		t.Errorf("a healthy cluster gets %q", notices)
	}
	answers[0].report.Controls[0].Outcome = control.Fail
	notices := audited(answers[:2]).Audit.Notices()
	if len(notices) != 2 || !strings.Contains(notices[0], "incomplete") || !strings.Contains(notices[1], "1 item has failed: B4 (") {
		t.Errorf("got %q", notices)
	}
}
