package fleet

import (
	"cmp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// problem is a control with the nodes on which it does not pass.
type problem struct {
	Control
	outcome control.Outcome // the worst
	nodes   map[control.Outcome][]*Node
}

func (s *problem) count() (n int) {
	for _, list := range s.nodes {
		n += len(list)
	}
	return n
}

// problems returns the controls that do not pass on some node, the most severe and most frequent first.
func (f *Fleet) problems() []problem {
	var list []problem
	for _, c := range f.Controls {
		s := problem{Control: c, nodes: map[control.Outcome][]*Node{}}
		for i := range f.Nodes {
			if o, ok := f.Nodes[i].Outcomes[c.ID]; ok && needsAttention(o) {
				s.nodes[o] = append(s.nodes[o], &f.Nodes[i])
			}
		}
		for _, o := range []control.Outcome{control.Waived, control.Unknown, control.Fail} {
			if len(s.nodes[o]) > 0 {
				s.outcome = o
			}
		}
		if s.count() > 0 {
			list = append(list, s)
		}
	}
	order := []control.Outcome{control.Fail, control.Unknown, control.Waived}
	slices.SortStableFunc(list, func(a, b problem) int {
		// Should controls, and those of unknown severity, come after all must controls.
		soft := func(s *problem) bool { return s.Severity != control.Must }
		waived := func(s *problem) bool { return s.outcome == control.Waived }
		return cmp.Or(first(waived(&b), waived(&a)), first(soft(&b), soft(&a)),
			cmp.Compare(slices.Index(order, a.outcome), slices.Index(order, b.outcome)), cmp.Compare(b.count(), a.count()))
	})
	return list
}

// first sorts true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// problemRow is a row of the table of problems. A problem of a whole node has a title but no ID.
type problemRow struct {
	Control
	Outcome string
	Nodes   names
}

// problemRows lists the problems of whole nodes first, and then each control with each of its outcomes.
func (v *view) problemRows(problems []problem) []problemRow {
	var rows []problemRow
	add := func(outcome string, c Control, nodes []*Node) {
		if len(nodes) > 0 {
			rows = append(rows, problemRow{c, outcome, v.names(nodes)})
		}
	}
	var silent, closed, unreadable []*Node
	for i := range v.Nodes {
		switch n := &v.Nodes[i]; {
		case n.Problem != "":
			unreadable = append(unreadable, n)
		case n.Verdict == Silent:
			silent = append(silent, n)
		case n.GateClosed:
			closed = append(closed, n)
		}
	}
	add(Fail, Control{Title: "The gate is closed, and keeps the server down"}, closed)
	add(Silent, Control{Title: "The agent is down"}, silent)
	for _, n := range unreadable {
		add(Unknown, Control{Title: "The report cannot be read: " + n.Problem}, []*Node{n})
	}
	for _, p := range problems {
		for _, o := range []control.Outcome{control.Fail, control.Unknown, control.Waived} {
			add(o.String(), p.Control, p.nodes[o])
		}
	}
	return rows
}

// columns is the number of controls that fit on a printed page in landscape.
const columns = 24

// matrix shows each node's outcome of the controls that do not pass on some node.
type matrix struct {
	Tables           []matrixTable
	Controls, Others int // all controls, and those that the tables leave out
}

type matrixTable struct {
	Columns []problem
	Rows    []matrixRow
}

// matrixRow stands for all nodes with the same verdict and outcomes.
type matrixRow struct {
	Nodes    names
	Verdict  string
	Outcomes []string // empty where the nodes did not report the control
}

func (v *view) matrix(problems []problem) matrix {
	m := matrix{Controls: len(v.Controls), Others: len(v.Controls) - len(problems)}
	for chunk := range slices.Chunk(problems, columns) {
		m.Tables = append(m.Tables, matrixTable{chunk, v.matrixRows(chunk)})
	}
	return m
}

func (v *view) matrixRows(problems []problem) []matrixRow {
	var rows []matrixRow
	rowOf := map[string]int{}
	members := map[int][]*Node{}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		outcomes := make([]string, len(problems))
		for j, p := range problems {
			if o, reported := n.Outcomes[p.ID]; reported {
				outcomes[j] = o.String()
			}
		}
		state := n.Verdict + " " + strings.Join(outcomes, " ")
		if _, seen := rowOf[state]; !seen {
			rowOf[state] = len(rows)
			rows = append(rows, matrixRow{Verdict: n.Verdict, Outcomes: outcomes})
		}
		members[rowOf[state]] = append(members[rowOf[state]], n)
	}
	for i := range rows {
		rows[i].Nodes = v.names(members[i])
	}
	return rows
}
