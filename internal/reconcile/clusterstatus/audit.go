package clusterstatus

import (
	"context"
	"fmt"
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
	if !a.Kept {
		return "no node is known to hand it out"
	}
	var parts []string
	if len(a.LostOn) > 0 {
		parts = append(parts, "ENTRIES WERE LOST on "+strings.Join(a.LostOn, ", "))
	}
	if len(a.Missing) > 0 {
		parts = append(parts, page.Plural(len(a.Missing), "GAP", "GAPS"))
	}
	if len(a.Damaged) > 0 {
		parts = append(parts, page.Plural(len(a.Damaged), "DAMAGED PIECE", "DAMAGED PIECES"))
	}
	if a.OnlyOnNodesSince.IsZero() {
		parts = append(parts, "copied to "+a.Place)
	} else {
		parts = append(parts, fmt.Sprintf("entries since %s have yet to reach %s", r.age(a.OnlyOnNodesSince), a.Place))
	}
	if !a.Checked && a.OnlyOnNodesSince.IsZero() {
		parts = append(parts, "this computer cannot check those copies")
	}
	return strings.Join(parts, "; ")
}
