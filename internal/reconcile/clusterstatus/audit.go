package clusterstatus

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
)

func (c *collector) checkAudit(ctx context.Context) {
	state, err := backups.AssessAudit(ctx, c.run, c.view)
	if err != nil {
		c.cannot("The audit log cannot be checked", err)
	}
	c.Audit = state
	c.Tasks = append(c.Tasks, state.Tasks...)
}

func (r *Report) describeAudit() string {
	a := r.Audit
	hasAnswered := func(n Node) bool { return n.Status != nil }
	switch {
	case !a.Kept && slices.ContainsFunc(r.Nodes, hasAnswered):
		return "stays on the nodes, which cannot hand it out"
	case !a.Kept:
		return "unknown"
	}
	var parts []string
	if len(a.LostOn) > 0 {
		parts = append(parts, "ENTRIES WERE LOST on "+strings.Join(a.LostOn, ", "))
	}
	for _, machine := range a.Lost {
		parts = append(parts, "the "+machine.Entries()+" may be LOST with "+machine.Node)
	}
	if len(a.Unasked) > 0 {
		parts = append(parts, "lacks the latest entries of "+strings.Join(a.Unasked, ", "))
	}
	if a.Unlisted {
		parts = append(parts, "NOT CHECKED for gaps")
	}
	if len(a.Missing) > 0 {
		parts = append(parts, page.Plural(len(a.Missing), "GAP", "GAPS"))
	}
	if len(a.Damaged) > 0 {
		parts = append(parts, page.Plural(len(a.Damaged), "DAMAGED PIECE", "DAMAGED PIECES"))
	}
	if r.State == Destroyed {
		parts = append(parts, "is kept in "+a.Place)
	} else {
		parts = append(parts, "goes to "+a.Place)
	}
	if !a.OnlyOnNodesSince.IsZero() {
		parts = append(parts, "the oldest entry that has yet to leave its node is from "+r.age(a.OnlyOnNodesSince))
	} else if a.Checked && len(parts) == 1 {
		parts = append(parts, "no gap was found")
	}
	return strings.Join(parts, "; ")
}
