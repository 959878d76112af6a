package controldocs

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// WriteTable lists the controls, parameters and waivers of a baseline for a terminal.
func WriteTable(w io.Writer, b *baseline.Baseline, parameters []baseline.Parameter) error {
	digest, err := b.Digest()
	if err != nil {
		return err
	}
	must := 0
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "CONTROL\tSEVERITY\tSTAGE\tGUIDE\tTITLE")
	for _, c := range b.Controls {
		if c.Severity == control.Must {
			must++
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", c.ID, c.Severity, c.Stage, cmp.Or(strings.Join(c.Guide, " "), "-"), oneLine(c.Title))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	if len(parameters) > 0 {
		fmt.Fprintln(w)
		fmt.Fprintln(t, "PARAMETER\tVALUE\tTYPE\tVALUES\tDESCRIPTION")
		for _, p := range parameters {
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", p.Name, cmp.Or(oneLine(p.Shown(b.Profile.Parameters[p.Name])), "-"), p.Type, oneLine(p.Values()), oneLine(p.Description))
		}
		if err := t.Flush(); err != nil {
			return err
		}
	}
	if len(b.Waivers) > 0 {
		fmt.Fprintln(w)
		fmt.Fprintln(t, "WAIVED\tUNTIL\tOWNER\tREASON")
		for _, waiver := range b.Waivers {
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", waiver.Control, waiver.Expires.Format(time.RFC3339), oneLine(waiver.Owner), oneLine(waiver.Reason))
		}
		if err := t.Flush(); err != nil {
			return err
		}
	}
	items := cover(b.Guide, b.Controls)
	counts := map[string]int{}
	for _, i := range items {
		counts[i.class()]++
	}
	_, err = fmt.Fprintf(w, "\nguide: %d items, %d verified on the node (%d of them in part), %d by a procedure only\n%d controls, %d of them must pass for Vault to start; baseline %s\n",
		len(items), counts[proven]+counts[provenInPart], counts[provenInPart], counts[byProcedure], len(b.Controls), must, digest)
	return err
}
