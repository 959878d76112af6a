package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/client"
)

// expiryList is what expires on the nodes that were asked, and in the caller's context.
type expiryList struct {
	entries []expiry.Shared
	asked   int
	now     time.Time
}

func newExpiryList(outcomes []client.Outcome[operator.NodeStatus], own []expiry.Entry, now time.Time) expiryList {
	l := expiryList{entries: expiry.Merge(nil, "this machine", own), asked: len(outcomes), now: now}
	for _, o := range outcomes {
		if o.Err == nil {
			l.entries = expiry.Merge(l.entries, o.Node.Address, o.Result.Expiry)
		}
	}
	return l
}

func (l expiryList) where(e expiry.Shared) string {
	if l.asked > 1 && len(e.Nodes) == l.asked {
		return fmt.Sprintf("all %d nodes", l.asked)
	}
	return strings.Join(e.Nodes, ", ")
}

// printAll prints the whole list as a table.
func (l expiryList) printAll(w io.Writer) error {
	rows := [][]string{{"NAME", "KIND", "STATE", "EXPIRES", "RENEWS", "ON", "DETAILS"}}
	for _, e := range l.entries {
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
		rows = append(rows, []string{e.Name, string(e.Kind), string(e.State), date, renews, l.where(e), details})
	}
	if _, err := fmt.Fprintln(w); err != nil {
		return err
	}
	return printTable(w, rows)
}

// due describes what needs attention. Entries that follow each other share their remedy.
func (l expiryList) due() []string {
	due := slices.DeleteFunc(slices.Clone(l.entries), func(e expiry.Shared) bool { return !e.State.Due() })
	var lines []string
	for i, e := range due {
		lines = append(lines, l.sentence(e))
		if e.Note != "" {
			lines = append(lines, "  note: "+e.Note)
		}
		if i+1 == len(due) || due[i+1].Remedy != e.Remedy {
			lines = append(lines, "  remedy: "+e.Remedy)
		}
	}
	return lines
}

func (l expiryList) sentence(e expiry.Shared) string {
	what := e.Name
	if e.Subject != "" {
		what += " (" + e.Subject + ")"
	}
	what += " on " + l.where(e)
	date := e.Expires.UTC().Format(time.RFC3339)
	if e.State == expiry.Expired {
		return fmt.Sprintf("%s expired at %s", what, date)
	}
	if e.Renews {
		what += " is overdue for its renewal, and"
	}
	return fmt.Sprintf("%s expires in %s, at %s", what, timeLeft(e.Expires.Sub(l.now)), date)
}

func timeLeft(d time.Duration) string {
	switch {
	case d >= 2*expiry.Day:
		return fmt.Sprintf("%d days", d/expiry.Day)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	}
	return fmt.Sprintf("%d min", d/time.Minute)
}

// unknown names in one line the entries that a fault leaves without a date.
func (l expiryList) unknown() []string {
	var names []string
	for _, e := range l.entries {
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
func printStatusSection(w io.Writer, heading string, lines []string) error {
	if len(lines) == 0 {
		return nil
	}
	text := "\n" + heading + ":\n"
	for _, line := range lines {
		text += "  " + page.Printable(line) + "\n"
	}
	_, err := io.WriteString(w, text)
	return err
}
