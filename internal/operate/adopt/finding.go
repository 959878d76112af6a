package adopt

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
)

// Level says what a finding means for the move.
type Level string

// The levels, in the order in which a report lists them.
const (
	Blocker  Level = "blocker"  // the move would fail, do harm, or lose a function
	Question Level = "question" // only the operator knows a value
	Unknown  Level = "unknown"  // something could not be read, so it may hide a blocker
	Change   Level = "change"   // nodes behave differently, which the operator should know
)

var levels = []Level{Blocker, Question, Unknown, Change}

// Finding is something that stands in the way of the move, or that changes with it.
type Finding struct {
	Level    Level    `json:"level"`
	Subject  string   `json:"subject"` // a setting, the name of an answer, or a part of the cluster
	Problem  string   `json:"problem"`
	Remedy   string   `json:"remedy"`
	Commands []string `json:"commands,omitempty"` // carry out the remedy, in this order
}

// Count returns the number of findings of a level.
func (p *Plan) Count(level Level) int {
	return len(slices.DeleteFunc(slices.Clone(p.Findings), func(f Finding) bool { return f.Level != level }))
}

// Ready reports whether everything was read, and nothing stands in the way.
func (p *Plan) Ready() bool { return p.Count(Change) == len(p.Findings) }

// WriteTable prints the findings for people.
func (p *Plan) WriteTable(w io.Writer) error {
	out := bufio.NewWriter(w)
	const indent = "          "
	fmt.Fprintf(out, "%-10s%s\n", "LEVEL", "FINDING")
	for _, f := range p.Findings {
		fmt.Fprintf(out, "%-10s%s\n", f.Level, page.Printable(f.Subject))
		clauses := strings.SplitAfter(f.Problem, "; ") // each element of a long list starts a line
		for _, text := range append(clauses, "Remedy: "+f.Remedy) {
			for _, line := range wrap(page.Printable(text), 100) {
				fmt.Fprintln(out, indent+line)
			}
		}
		for _, command := range f.Commands {
			fmt.Fprintln(out, indent+"    "+page.Printable(command))
		}
		fmt.Fprintln(out)
	}
	var counts []string
	for _, level := range levels {
		counts = append(counts, fmt.Sprintf("%ss: %d", level, p.Count(level)))
	}
	fmt.Fprintln(out, strings.Join(counts, ", "))
	return out.Flush()
}

// list joins names for a sentence.
func list(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

// shortList is list for names of which there can be thousands.
func shortList(names []string) string {
	const shown = 12
	if len(names) <= shown {
		return list(names)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}

// sentence turns the text of an error or of a hint into a sentence. The first word may be a name, and stays as it is.
func sentence(text string) string { return strings.TrimRight(text, ". ") + "." }
