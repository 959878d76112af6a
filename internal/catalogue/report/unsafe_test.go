package report_test

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// served verifies a host, and returns the report as another program reads it.
func served(t *testing.T, b *baseline.Baseline, h host.Host, stage control.Stage, now time.Time) *report.Document {
	t.Helper()
	d := report.New(check.Run(t.Context(), b, "digest", h, stage, check.Options{Now: func() time.Time { return now }}), "1.2.3")
	d, err := report.ReadJSON(bytes.NewReader(write(t, d, report.JSON, report.Options{})))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestExpiredWaiverFailsTheReportAndNotTheHost(t *testing.T) {
	b := checktest.Compile(t, checktest.Profile())
	b.Waivers = []control.Waiver{{Control: "memory-swap-off", Reason: "a migration", Owner: "operations", Expires: time.Now().Add(-time.Hour)}}
	swap := func(h *hosttest.Host) { h.SetSwaps(host.Swap{Device: "/dev/vda9", Type: "partition"}) }
	for name, c := range map[string]struct {
		change        func(*hosttest.Host)
		verdict, host check.Verdict
		unsafe        []string
	}{
		"the waived control fails":      {swap, check.Fail, check.Pass, nil},
		"the waived control is unknown": {func(h *hosttest.Host) { h.FailFact("Swaps", errors.New("denied")) }, check.Unknown, check.Unknown, []string{"memory-swap-off"}},
		"another control fails too": {func(h *hosttest.Host) {
			swap(h)
			h.File("/proc/sys/kernel/kptr_restrict", "0\n")
		}, check.Fail, check.Fail, []string{"kernel-pointers-hidden"}},
	} {
		h := checktest.Node(t, b)
		c.change(h)
		d := served(t, b, h, control.StageBoot, time.Now())
		if d.Verdict != c.verdict || d.HostVerdict() != c.host || !slices.Equal(d.Unsafe().IDs(), c.unsafe) {
			t.Errorf("%s: verdict %s, of the host %s, unsafe: %s", name, d.Verdict, d.HostVerdict(), d.Unsafe())
		}
	}
}

func TestVerdictWithoutFindingsIsNotExcused(t *testing.T) {
	for _, d := range []report.Document{
		{Verdict: check.Fail},
		{Verdict: check.Fail, Controls: []report.Control{{Severity: control.Must, Outcome: control.Fail, Waiver: &report.Waiver{}}}},
	} {
		if got := d.HostVerdict(); got != check.Fail {
			t.Errorf("%+v: %s", d, got)
		}
	}
}

// A site can require with severity must whatever the catalogue only recommends.
func TestNothingThatReachesAllNodesMakesAHostUnsafe(t *testing.T) {
	future := time.Now().AddDate(50, 0, 0)
	listener := func(change func(*host.TLSListener)) func(*hosttest.Host) {
		return func(h *hosttest.Host) {
			l := checktest.TLSListener()
			change(&l)
			h.SetTLSListener("127.0.0.1:8200", l)
		}
	}
	for _, profile := range []control.Profile{checktest.Profile(), checktest.OpenBaoProfile()} {
		b := checktest.Compile(t, profile)
		for i := range b.Controls {
			b.Controls[i].Severity = control.Must
		}
		for name, c := range map[string]struct {
			change func(*hosttest.Host)
			host   check.Verdict
		}{
			"fifty years have passed":     {listener(func(l *host.TLSListener) { l.Checked = future }), check.Pass},
			"the clock is behind":         {listener(func(l *host.TLSListener) { l.Checked = time.Unix(0, 0) }), check.Pass},
			"the CA has expired":          {listener(func(l *host.TLSListener) { l.IssuerOutdated = "expired" }), check.Pass},
			"the time servers are away":   {func(h *hosttest.Host) { h.SetClock(host.Clock{}) }, check.Pass},
			"the cluster is set up badly": {func(h *hosttest.Host) { checktest.WorstMember(h) }, check.Pass},
			"the agents cannot log in": {func(h *hosttest.Host) {
				for _, fact := range []string{"AuditDevices", "Tokens", "AuthMethods", "Autopilot"} {
					h.FailFact(fact, errors.New("permission denied"))
				}
			}, check.Pass},
			"the certificate is of a foreign CA": {listener(func(l *host.TLSListener) { l.Untrusted = "unknown authority" }), check.Fail},
		} {
			h := checktest.Member(checktest.Node(t, b), checktest.Product(t, profile))
			c.change(h)
			if d := served(t, b, h, control.StageMember, future); d.Verdict == check.Pass || d.HostVerdict() != c.host {
				t.Errorf("%s, %s: verdict %s, of the host %s, unsafe: %s", profile.Server, name, d.Verdict, d.HostVerdict(), d.Unsafe())
			}
		}
	}
}

// Whoever adds a must control or a kind has to decide whether it can fail on all nodes at once.
func TestEveryMustControlAndKindIsClassified(t *testing.T) {
	const file = "testdata/reach.txt"
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]string{}
	for line := range strings.Lines(string(content)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] != "#" {
			for _, name := range words[1:] {
				listed[name] = words[0]
			}
		}
	}
	shared := map[string]bool{}
	for _, kind := range resource.KindNames() {
		shared[kind] = resource.Shared(kind, "") || resource.Shared(kind, "certificate validity")
	}
	for _, profile := range checktest.Profiles() {
		for _, c := range checktest.Compile(t, profile).Controls {
			if c.Severity == control.Must {
				shared[c.ID] = shared[c.ID] || slices.ContainsFunc(c.Resources, func(r control.Resource) bool {
					l, ok := r.(*resource.TLSListener)
					return resource.Shared(r.Key().Kind, "") || ok && (l.Valid || l.Trusted || l.DaysLeft > 0)
				})
			}
		}
	}
	for name, is := range shared {
		switch want := map[bool]string{false: "host", true: "shared"}[is]; listed[name] {
		case want:
		case "":
			t.Errorf("%s is not classified: read the question in %s, and add it there", name, file)
		default:
			t.Errorf("%s is listed as %s, but resource.Shared treats it as %s", name, listed[name], want)
		}
	}
}

func TestReportSaysWhyTheNodeIsNotConfigured(t *testing.T) {
	b := checktest.Compile(t, checktest.Profile())
	h := checktest.Node(t, b).Remove("/run/vault/vault.hcl").File(check.ConfigureErrorPath, "cannot get a certificate:\n  connection refused\n")
	d := served(t, b, h, control.StageBoot, time.Now())
	if text := string(write(t, d, report.Text, report.Options{Brief: true})); !strings.Contains(text, "cannot get a certificate: connection refused") {
		t.Errorf("the reason is missing:\n%s", text)
	}
	if d.HostVerdict() != check.Fail {
		t.Errorf("the verdict of the host is %s", d.HostVerdict())
	}
}

func TestConsoleOfAnUnconfiguredNodeShowsTheCauseInsteadOfItsConsequences(t *testing.T) {
	b := checktest.Compile(t, checktest.Profile())
	h := checktest.Node(t, b).Remove("/run/vault/vault.hcl").
		File(check.ConfigureErrorPath, "the node waits for a \x1b[2Jcertificate\n  hint: sign it\n")
	d := served(t, b, h, control.StageBoot, time.Now())

	console := string(write(t, d, report.Text, report.Options{Brief: true}))
	if strings.Count(console, "hint: ") != 1 || !strings.Contains(console, "hint: sign it") || strings.Contains(console, "\x1b") {
		t.Errorf("the console must show the remedy of the cause, no other, and no escape sequence:\n%s", console)
	}
	for _, c := range d.Controls {
		if c.Outcome == control.Fail && !strings.Contains(console, c.ID) {
			t.Errorf("the console does not name the failed control %s:\n%s", c.ID, console)
		}
	}
	if whole := string(write(t, d, report.Text, report.Options{})); !strings.Contains(whole, "want a configuration file") {
		t.Errorf("the whole report lacks the details:\n%s", whole)
	}
}

func TestConsoleOfAnUnconfiguredNodeShowsAnUnrelatedFailureInFull(t *testing.T) {
	b := checktest.Compile(t, checktest.Profile())
	h := checktest.Node(t, b).Remove("/run/vault/vault.hcl").File(check.ConfigureErrorPath, "the node waits\n").
		File("/usr/lib/strongroom/logrotate.conf", "changed\n")
	console := string(write(t, served(t, b, h, control.StageRun, time.Now()), report.Text, report.Options{Brief: true}))
	if !strings.Contains(console, "/usr/lib/strongroom/logrotate.conf: want") || !strings.Contains(console, "not configured yet: the node waits") {
		t.Errorf("the console lacks the changed file or the cause:\n%s", console)
	}
}
