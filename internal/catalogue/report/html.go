package report

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
)

// WriteHTML writes a report as one self-contained page: it runs no script, and prints with all details expanded.
func WriteHTML(w io.Writer, d *Document) error {
	p := &htmlReport{page.New(w, fmt.Sprintf("%s: %s", d.title(), headline(d)), ""), d, d.Assess()}
	p.banner()
	p.Raw("<main id=\"main\">\n")
	p.attention()
	p.waived()
	p.guide()
	p.families()
	p.legend()
	p.Raw("</main>\n")
	p.foot()
	return p.Close()
}

type htmlReport struct {
	*page.Page
	d     *Document
	items []Item
}

func (p *htmlReport) banner() {
	d := p.d
	failed := WithResult(p.items, Failed)
	tone := d.Verdict
	if tone == check.Pass && len(failed) > 0 {
		tone = check.Unknown // Green would hide them.
	}
	p.Put(`<header>
<p class="eyebrow">Strongroom host report</p>
<h1>%s</h1>
<div class="verdict %s">
<strong><span aria-hidden="true">%s</span> %s</strong>
<p>%s</p>
`, d.title(), tone, page.Symbol(d.Verdict), headline(d), sentence(d))
	if len(failed) > 0 {
		p.Put("<p>Failed items of the hardening guide: %s.</p>\n", strings.Join(failed, ", "))
	}
	if warning := d.warning(); warning != "" {
		p.Put("<p><b>%s</b></p>\n", warning)
	}
	p.Bar(counts(d))
	p.Put("<li>%s in all</li></ul>\n", page.Plural(len(d.Controls), "control", "controls"))
	if len(p.items) > 0 {
		p.Bar(CountResults(p.items))
		p.Put("<li>%s of the hardening guide</li></ul>\n", page.Plural(len(p.items), "item", "items"))
	}
	main, technical := identity(d)
	p.Raw("</div>\n")
	p.lines(main)
	p.Raw("<details class=\"more\"><summary>Identifiers and parameters</summary>\n")
	p.lines(technical)
	p.Raw("</details>\n</header>\n")
}

func (p *htmlReport) lines(list []line) {
	p.Raw("<dl class=\"identity\">\n")
	for _, l := range list {
		p.Put("<div class=\"%s\"><dt>%s</dt><dd>%s</dd></div>\n", when(l.long, "digest", "fact"), l.name, l.value)
	}
	p.Raw("</dl>\n")
}

func (p *htmlReport) attention() {
	bad := attention(p.d)
	if len(bad) == 0 {
		return
	}
	why := "Controls of severity must keep Vault from starting while they fail or are unknown. Those of severity should are only reported."
	if p.d.existing() {
		why = "Controls of severity must decide the verdict; those of severity should do not."
	}
	p.Section("attention", "Needs attention", why)
	for _, c := range bad {
		p.card(c)
	}
	p.Raw("</section>\n")
}

func (p *htmlReport) waived() {
	first := true
	for i := range p.d.Controls {
		if c := &p.d.Controls[i]; c.Outcome == control.Waived {
			if first {
				p.Section("waived", "Waived", "These controls fail, and the owner of the waiver accepts that until it expires.")
				first = false
			}
			p.card(c)
		}
	}
	if !first {
		p.Raw("</section>\n")
	}
}

func (p *htmlReport) guide() {
	if len(p.items) == 0 {
		return
	}
	p.Section("guide", "The hardening guide", "What this report proves about each item of the guide. Expand an item for its checks.")
	WriteItems(p.Page, p.items, true)
	p.Raw("</section>\n")
}

// families lists the remaining controls on one line each, which expands to the facts.
func (p *htmlReport) families() {
	family, open := "", false
	for i := range p.d.Controls {
		c := &p.d.Controls[i]
		if c.Failed() || c.Outcome == control.Waived {
			continue
		}
		if !open {
			p.Section("controls", when(p.d.Summary[control.Pass.String()] == len(p.d.Controls), "All controls", "All other controls"),
				"Expand a control for its facts, their sources and its rationale.")
		}
		if !open || c.Family != family {
			family = c.Family
			p.Put("<h3 class=\"family\">%s</h3>\n", family)
		}
		open = true
		p.row(c)
	}
	if open {
		p.Raw("</section>\n")
	}
}

// card shows a control that needs attention.
func (p *htmlReport) card(c *Control) {
	p.Put("<article class=\"control %s\" id=\"control-%s\" aria-labelledby=\"title-%s\">\n<div class=\"top\">", c.Outcome, c.ID, c.ID)
	p.Badge(c.Outcome)
	p.Put(" <span class=\"tag %s\">%s</span> <code>%s</code></div>\n<h3 id=\"title-%s\">%s</h3>\n", c.Severity, c.Severity, c.ID, c.ID, c.Title)
	decisive := func(o Observation) bool {
		return o.Outcome == control.Fail || o.Outcome == control.Unknown || o.Outcome == c.Outcome
	}
	p.facts(slices.DeleteFunc(slices.Clone(c.Observations), func(o Observation) bool { return !decisive(o) }))
	if others := slices.DeleteFunc(slices.Clone(c.Observations), decisive); len(others) > 0 {
		p.Put("<details class=\"more\"><summary>%s of this control</summary>\n", page.Plural(len(others), "other fact", "other facts"))
		p.facts(others)
		p.Raw("</details>\n")
	}
	p.notes(c)
	p.Raw("</article>\n")
}

func (p *htmlReport) row(c *Control) {
	p.Put("<details class=\"row %s\" id=\"control-%s\">\n<summary>", c.Outcome, c.ID)
	p.Badge(c.Outcome)
	p.Put("<span class=\"name\">%s <code>%s</code></span><span class=\"tag %s\">%s</span></summary>\n<div class=\"body\">\n", c.Title, c.ID, c.Severity, c.Severity)
	p.facts(c.Observations)
	p.notes(c)
	p.Raw("</div>\n</details>\n")
}

func (p *htmlReport) facts(list []Observation) {
	if len(list) == 0 {
		return
	}
	p.Raw(`<div class="scroll"><table class="facts">
<thead><tr><th class="state" scope="col">Result</th><th class="source" scope="col">Source</th><th scope="col">Expected</th><th scope="col">Actual</th></tr></thead>
<tbody>
`)
	for i := range list {
		o := &list[i]
		p.Raw("<tr><td>")
		p.Badge(o.Outcome)
		p.Put("</td><td><code>%s</code><span class=\"layer\">%s</span></td>", o.Source, when(o.Layer == control.OnDisk, "on disk", "in effect"))
		switch {
		case o.Outcome == control.Pending:
			p.Put("<td colspan=\"2\">%s</td></tr>\n", o.Want)
		case o.Error != "":
			p.Put("<td><code>%s</code></td><td>could not be read: <code>%s</code></td></tr>\n", o.Want, o.Error)
		default:
			p.Put("<td><code>%s</code></td><td><code>%s</code></td></tr>\n", o.Want, o.Got)
		}
	}
	p.Raw("</tbody></table></div>\n")
}

func (p *htmlReport) notes(c *Control) {
	p.Raw("<dl class=\"notes\">\n")
	note := func(name, value string) {
		if value != "" {
			p.Put("<div><dt>%s</dt><dd>%s</dd></div>\n", name, value)
		}
	}
	if c.Waiver != nil {
		note("Waiver", c.Waiver.sentence(c.Outcome, p.d.Started))
	}
	note("Why", c.Rationale)
	if p.d.existing() && c.Fix != "" { // commands, one per line
		p.Raw("<div><dt>How to fix</dt><dd><pre>")
		for line := range strings.Lines(c.Fix) {
			p.Put("%s", strings.TrimSuffix(line, "\n"))
			p.Raw("\n")
		}
		p.Raw("</pre></dd></div>\n")
	} else {
		note("How to fix", c.Fix)
	}
	p.Put("<div><dt>Checked</dt><dd>from stage %s on", c.Stage)
	for i, item := range c.Guide {
		p.Raw(when(i == 0, "; hardening guide ", ", "))
		if slices.ContainsFunc(p.d.Guide, func(g GuideItem) bool { return g.Item == item }) {
			p.Put("<a href=\"#guide-%s\">%s</a>", item, item)
		} else {
			p.Put("%s", item)
		}
	}
	if len(c.Refs) > 0 {
		p.Put("; see also %s", strings.Join(c.Refs, ", "))
	}
	p.Raw("</dd></div>\n</dl>\n")
}

// legend explains the outcomes, for a reader who has only the printed page.
func (p *htmlReport) legend() {
	p.Section("words", "How to read the results", "")
	p.Raw("<h3 class=\"level\">Items of the guide</h3>\n<dl class=\"words\">\n")
	WriteResultLegend(p.Page)
	p.Raw("</dl>\n<h3 class=\"level\">Controls</h3>\n<dl class=\"words\">\n")
	for _, w := range []struct {
		outcome control.Outcome
		means   string
	}{
		{control.Pass, "The facts that were read are as the baseline requires."},
		{control.Fail, "A fact differs from the baseline."},
		{control.Unknown, "A fact could not be read. Unknown never counts as a pass."},
		{control.Pending, "Not checked yet. It needs a later stage (image, boot, run, member), a token or an unsealed server."},
		{control.Waived, "Fails, and a waiver accepts that until it expires."},
		{control.NotApplicable, "Does not apply to this profile, or cannot be verified on a host; the reason is given."},
	} {
		p.Raw("<dt>")
		p.Badge(w.outcome)
		p.Put("</dt><dd>%s</dd>\n", w.means)
	}
	p.Raw("</dl>\n</section>\n")
}

func (p *htmlReport) foot() {
	d := p.d
	p.Put(`<footer>%s %s checked this host in %s ms, starting at <time datetime="%s">%s</time>. This page loads nothing and runs no script.</footer>
`, d.Tool.Name, d.Tool.Version, strconv.FormatFloat(d.Seconds*1000, 'f', 0, 64), d.Started.UTC().Format(time.RFC3339), day(d.Started))
}

func when(b bool, yes, no string) string {
	if b {
		return yes
	}
	return no
}

// headline is the verdict in words.
func headline(d *Document) string {
	switch d.Verdict {
	case check.Pass:
		return "No must control fails"
	case check.Fail:
		return "A must control fails"
	}
	return "A must control could not be checked"
}

// sentence explains the verdict.
func sentence(d *Document) string {
	var failed, unknown int
	for _, c := range d.Blocking() {
		if c.Outcome == control.Fail {
			failed++
		} else {
			unknown++
		}
	}
	var s []string
	switch {
	case d.Verdict == check.Pass && d.Profile.Platform == control.Container:
		s = append(s, "A container cannot meet the controls of the kernel, the disk and the firmware.")
	case d.Verdict == check.Pass:
		s = append(s, "This verdict covers only the controls that could be checked.")
	case d.Verdict == check.Fail:
		s = append(s, page.Plural(failed, "must control fails.", "must controls fail."))
	}
	if unknown > 0 {
		s = append(s, page.Plural(unknown, "must control is unknown, which", "must controls are unknown, which")+" never counts as a pass.")
	}
	if pending := d.Summary[control.Pending.String()]; pending > 0 {
		s = append(s, page.Plural(pending, "control is", "controls are")+" not checked yet.")
	}
	return strings.Join(s, " ")
}

// counts gives the outcomes that occur and how often.
func counts(d *Document) []page.Part {
	n := map[control.Outcome]int{}
	for i := range d.Controls {
		n[d.Controls[i].Outcome]++
	}
	var list []page.Part
	for _, o := range outcomes {
		if n[o] > 0 {
			list = append(list, page.Part{Outcome: o, N: n[o]})
		}
	}
	return list
}

// line of the page's table about the host and the run.
type line struct {
	name, value string
	long        bool // on a line of its own
}

// identity returns what a reader looks for first, and what only some readers need.
func identity(d *Document) (main, technical []line) {
	values := map[string]string{}
	var parameters []string
	for _, p := range d.facts() {
		values[p.name] = p.value
		if name, found := strings.CutPrefix(p.name, "parameter."); found {
			parameters = append(parameters, name+" = "+p.value)
		}
	}
	main = []line{
		{name: "Checked", value: day(d.Started) + ", at stage " + d.Stage.String()},
		{name: "Cluster", value: values["cluster"]},
		{name: "Server", value: values["server"]},
		{name: "Support", value: values["server-support"]},
		{name: "Image", value: strings.TrimSpace(values["image-id"] + " " + values["image-version"])},
		{name: "Profile", value: d.profile(distribution.LayoutName(d.Profile.Layout))},
		{name: "Join", value: values["join"]},
		{name: "Join: reason", value: values["join-reason"]},
		{name: "Join: what to do", value: values["join-hint"]},
		{name: "Hardening guide", value: values["guide"]},
	}
	technical = []line{
		{name: "Node ID", value: values["node-id"]},
		{name: "Machine ID", value: values["machine-id"]},
		{name: "Kernel", value: values["kernel"]},
		{name: "Tier", value: values["platform"]},
		{name: "Virtualization", value: values["virtualization"]},
		{"Root hash (dm-verity)", values["root-hash"], true},
		{"Baseline (SHA-256)", values["baseline"], true},
		{"Parameters", strings.Join(parameters, "; "), true},
	}
	isEmpty := func(l line) bool { return l.value == "" }
	return slices.DeleteFunc(main, isEmpty), slices.DeleteFunc(technical, isEmpty)
}
