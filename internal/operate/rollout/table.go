package rollout

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/strongroom/strongroom/internal/base/alias"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
)

// String returns the plan as a table, followed by its steps and remarks.
func (p Plan) String() string { return p.Text(nil) }

// Text is [Plan.String] with the names of the nodes, which may be nil.
func (p Plan) Text(names *alias.Table) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tHOST\tROLE\tIMAGE\tVERDICT\t"+map[bool]string{false: "REPLACED", true: "UPGRADED"}[p.InPlace])
	for _, n := range p.Nodes {
		if !n.Healthy {
			n.Role += ", not healthy"
		}
		when := "unknown"
		switch {
		case n.Order > 0:
			when = strconv.Itoa(n.Order)
			if n.Reason != ForImage {
				when += ": " + n.Reason
			}
		case n.RunsTarget:
			when = "no: runs " + p.ImageVersion
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", page.Printable(names.Name(n.ID)), page.Printable(n.Host), n.Role,
			page.Printable(n.Image), page.Printable(cmp.Or(n.AgentError, n.Verdict)), when)
	}
	if len(p.Steps) > 0 {
		fmt.Fprintln(table)
	}
	for i, step := range p.Steps {
		fmt.Fprintf(table, "%d. %s\n", i+1, page.Printable(step))
	}
	if p.Notice != "" {
		fmt.Fprintf(table, "\n%s\n", page.Printable(p.Notice))
	}
	if p.Warning != "" {
		fmt.Fprintf(table, "\nWarning: %s\n", page.PrintableLines(p.Warning))
	}
	if p.Refusal != "" {
		fmt.Fprintf(table, "\nThe rollout would be refused: %s\n", hints.Text(page.Printable(p.Refusal), page.Printable(p.RefusalHint)))
	}
	_ = table.Flush() // A builder does not fail.
	return names.Replace(text.String())
}
