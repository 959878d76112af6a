package fleet

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// ErrNoReports is returned for a directory without reports.
var ErrNoReports = errors.New("no reports found (*.json, strongroom.report/v1)")

// FromFolder reads all reports (*.json) below a directory. Its subdirectories are clusters: a report in dir/prod-eu1/ belongs to the cluster prod-eu1.
// Of several reports of a node the newest is its current state, and the older ones are its history. A file that cannot be read, or that has something
// else than a report, is a node of its own with a Problem, because a node that is missing from the page would look like one without problems. Files with
// other names are listed in Skipped.
func FromFolder(dir string, known map[string]Control) (*Fleet, error) {
	f := &Fleet{
		Source:   "the reports in " + filepath.Base(filepath.Clean(dir)),
		Coverage: "Each report shows one moment, so drift between two reports is not known.",
	}
	type titled struct {
		Control
		at time.Time
	}
	controls := map[string]titled{}
	histories := map[string][]Node{} // by cluster and name
	var problems []error
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("cannot read reports: %w", err)
		}
		if entry.IsDir() {
			return nil
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		if !isReportName(entry.Name()) {
			f.Skipped = append(f.Skipped, name)
			return nil
		}
		cluster, below, nested := strings.Cut(filepath.ToSlash(name), "/")
		if !nested {
			cluster, below = "", cluster
		}
		below = strings.TrimSuffix(below, filepath.Ext(below))
		d, err := read(path)
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", path, err))
			f.Nodes = append(f.Nodes, Node{Name: below, Cluster: cluster, Verdict: Unknown, Problem: hints.Line(err)})
			return nil
		}
		n := nodeOf(d, d.Started)
		n.Name, n.Cluster = cmp.Or(d.Host.NodeID, d.Host.Hostname, d.Host.MachineID, below), cluster
		key := cluster + "/" + n.Name
		histories[key] = append(histories[key], n)
		for _, c := range d.Controls {
			if last, found := controls[c.ID]; !found || d.Started.After(last.at) {
				controls[c.ID] = titled{Control{c.ID, c.Title, c.Severity}, d.Started}
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(histories) == 0 {
		return nil, errors.Join(append([]error{fmt.Errorf("%s: %w", dir, ErrNoReports)}, problems...)...)
	}
	for _, history := range histories {
		for _, n := range history {
			if f.Since.IsZero() || n.Verified.Before(f.Since) {
				f.Since = n.Verified
			}
			if n.Verified.After(f.At) {
				f.At = n.Verified
			}
		}
	}
	for _, history := range histories {
		slices.SortFunc(history, func(a, b Node) int { return a.Verified.Compare(b.Verified) })
		f.Nodes = append(f.Nodes, history[len(history)-1])
		f.Spans = append(f.Spans, spansOf(history, f.At)...)
	}
	for _, c := range controls {
		f.Controls = append(f.Controls, c.Control)
	}
	f.describe(known)
	f.sort()
	return f, nil
}

// isReportName reports whether a file may be a report. Some systems write names in upper case, and hidden files beside those that they copy.
func isReportName(name string) bool {
	return strings.EqualFold(filepath.Ext(name), ".json") && !strings.HasPrefix(name, ".")
}

// read reads a report. Its errors do not contain the path, which is the name of the node.
func read(path string) (*report.Document, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("cannot open report: %w", err)
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("cannot open report: %w", err)
	}
	defer file.Close()
	return report.ReadJSON(file)
}

func nodeOf(d *report.Document, now time.Time) Node {
	server := d.Server(now)
	n := Node{
		Verdict: string(d.Verdict), Stage: d.Stage.String(), Image: d.Host.ImageID, ImageVersion: d.Host.ImageVersion,
		RootHash: d.Host.RootHash, Baseline: d.Baseline, Verified: d.Started.UTC(), Outcomes: map[string]control.Outcome{},
		ID: d.Host.NodeID, Container: d.Profile.Platform == control.Container, Server: &server,
	}
	if d.Join != nil {
		n.Join = d.Join.State
	}
	for _, c := range d.Controls {
		n.Outcomes[c.ID] = c.Outcome
	}
	return n
}

// spansOf returns the drift of a node from its states, oldest first. A state lasts until the next one.
func spansOf(history []Node, end time.Time) []Span {
	open := map[string]Span{}
	var spans []Span
	for _, n := range history {
		for id, s := range open {
			if o, still := n.Outcomes[id]; !still || o != s.Outcome {
				s.To = n.Verified
				spans = append(spans, s)
				delete(open, id)
			}
		}
		for id, o := range n.Outcomes {
			if _, known := open[id]; !known && isDrift(o) {
				open[id] = Span{Node: n.Name, Control: id, Outcome: o, From: n.Verified}
			}
		}
	}
	for _, s := range open {
		s.To = end
		spans = append(spans, s)
	}
	return spans
}
