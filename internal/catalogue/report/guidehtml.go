package report

import (
	"slices"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// WriteItems writes a row for each item of the guide, which expands to its checks. linked means that the page contains the
// controls too.
func WriteItems(p *page.Page, items []Item, linked bool) {
	var level control.GuideLevel
	for _, item := range items {
		if item.Level != level {
			level = item.Level
			p.Put("<h3 class=\"level\">%s <span>%s</span></h3>\n", page.Word(level),
				when(level == control.GuideBaseline, "for every deployment", "not for every deployment"))
		}
		p.Put("<details class=\"row item\" id=\"guide-%s\">\n<summary>", item.ID)
		p.Badge(item.Result)
		p.Put("<span class=\"name\"><b>%s %s</b><small>%s</small>", item.ID, item.Title, item.Summary())
		for _, evidence := range item.Evidence() {
			p.Put("<small><i>Evidence to provide:</i> %s.</small>", evidence)
		}
		p.Put("</span></summary>\n<div class=\"body\">\n<p><i>The guide asks:</i> %s</p>\n", item.Asks)
		for _, group := range alike(item.Checks) {
			writeChecks(p, group, linked)
		}
		p.Raw("</div>\n</details>\n")
	}
}

// alike groups the checks that differ only in their control.
func alike(checks []Check) [][]Check {
	var groups [][]Check
	for _, c := range checks {
		i := slices.IndexFunc(groups, func(g []Check) bool {
			return g[0].State == c.State && g[0].Reason == c.Reason && slices.Equal(g[0].Nodes, c.Nodes)
		})
		if i < 0 {
			groups = append(groups, []Check{c})
			continue
		}
		groups[i] = append(groups[i], c)
	}
	return groups
}

func writeChecks(p *page.Page, group []Check, linked bool) {
	first := group[0]
	p.Raw("<div class=\"checks\"><p>")
	p.Badge(first.State)
	if first.State != Procedure {
		p.Put("%s", onNodes(first.Nodes))
	}
	if first.Reason != "" {
		p.Put(": %s", first.Reason)
	}
	p.Raw("</p>\n<ul>")
	for _, c := range group {
		switch {
		case c.Control != "" && linked:
			p.Put("<li>%s <a href=\"#control-%s\"><code>%s</code></a></li>\n", c.Title, c.Control, c.Control)
		case c.Title != "":
			p.Put("<li>%s <code>%s</code></li>\n", c.Title, c.Control)
		}
	}
	p.Raw("</ul></div>\n")
}

// WriteResultLegend explains the results of items, as entries of a description list.
func WriteResultLegend(p *page.Page) {
	meanings := map[Result]string{
		Verified:       "Every check of the item has passed on every node of this report.",
		PartlyVerified: "Some checks have passed, and none has failed. The rest could not be checked, or needs the team's evidence.",
		NeedsEvidence:  "Nothing was verified. The item is a procedure for people, or none of its checks could be run.",
		Failed:         "At least one check has failed. A waiver is shown, but does not change this result.",
	}
	for _, r := range Results {
		p.Raw("<dt>")
		p.Badge(r)
		p.Put("</dt><dd>%s</dd>\n", meanings[r])
	}
}
