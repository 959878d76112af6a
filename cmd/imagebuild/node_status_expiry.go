package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// newExpiryList returns what expires on the nodes that were asked, and in the caller's context.
func newExpiryList(outcomes []nodeclient.Outcome[operator.NodeStatus], own []expiry.Entry, now time.Time) expiryreport.List {
	l := expiryreport.List{Asked: len(outcomes), Now: now}
	l.Add("this machine", own)
	for _, o := range outcomes {
		if o.Err == nil {
			l.Add(o.Node.Label(), o.Result.Expiry)
		}
	}
	return l
}

// printExpiryTable prints the whole list as a table.
func printExpiryTable(w io.Writer, l expiryreport.List) error {
	rows := [][]string{{"NAME", "KIND", "STATE", "EXPIRES", "RENEWS", "ON", "DETAILS"}}
	for _, e := range l.Entries {
		date := e.Expires.UTC().Format(time.RFC3339)
		if e.State == expiry.Unknown {
			date = ""
		} else if e.Expires.IsZero() {
			date = "never"
		}
		renews := ""
		if e.Renews {
			renews = "itself"
		}
		details := strings.Trim(e.Subject+"; "+cmp.Or(e.Unknown, e.Note), "; ")
		rows = append(rows, []string{e.Name, string(e.Kind), string(e.State), date, renews, l.Where(e), details})
	}
	if _, err := fmt.Fprintln(w); err != nil {
		return err
	}
	return printTable(w, rows)
}

// dueLines describes what needs attention. Entries that follow each other share their remedy.
func dueLines(l expiryreport.List) []string {
	due := l.Due()
	var lines []string
	for i, e := range due {
		lines = append(lines, l.Sentence(e))
		if e.Note != "" {
			lines = append(lines, "  note: "+e.Note)
		}
		if i+1 == len(due) || due[i+1].Remedy != e.Remedy {
			lines = append(lines, "  remedy: "+e.Remedy)
		}
	}
	return lines
}

// undatedLines names in one line the entries that a fault leaves without a date.
func undatedLines(l expiryreport.List) []string {
	var names []string
	for _, e := range l.Entries {
		if e.State == expiry.Unknown && !e.Expected && !slices.Contains(names, e.Name) {
			names = append(names, e.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []string{"no date is known for " + strings.Join(names, ", ") + "; --expiry shows why"}
}

// printStatusSection prints lines, which may be a node's text, below a heading. Without lines it prints nothing.
func printStatusSection(c *cobra.Command, heading string, lines []string) error {
	if len(lines) == 0 {
		return nil
	}
	text := "\n" + heading + ":\n"
	for _, line := range lines {
		text += "  " + page.Printable(line) + "\n"
	}
	_, err := io.WriteString(c.OutOrStdout(), withNames(c, text))
	return err
}
