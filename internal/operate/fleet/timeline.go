package fleet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	axisWidth  = 1000 // of the viewBox of each drawing
	axisLabels = 5
	waveSlots  = 200 // resolution of a wave
	markWidth  = 4   // the least width of a mark, so that it stays visible
	shownLanes = 25  // further nodes are folded
	shownSpans = 3   // further controls beside a lane are folded
)

// timeline shows the drift first by control, which makes a wave across the fleet visible, and then by node.
type timeline struct {
	*Fleet
	Axis          []string
	Waves         []wave
	Shown, Folded lanes
}

func (f *Fleet) timeline() timeline {
	t := timeline{Fleet: f, Waves: f.waves()}
	for i := range time.Duration(axisLabels) {
		t.Axis = append(t.Axis, f.clock(f.Since.Add(f.At.Sub(f.Since)/(axisLabels-1)*i)))
	}
	shown, folded := fold(f.lanes(), shownLanes)
	t.Shown, t.Folded = lanes{t.Axis, shown}, lanes{t.Axis, folded}
	return t
}

// fold splits a list into its first n elements and the rest.
func fold[T any](list []T, n int) (shown, folded []T) {
	n = min(n, len(list))
	return list[:n], list[n:]
}

// clock formats a time of the history, with its day if the history is longer than one.
func (f *Fleet) clock(t time.Time) string {
	if f.At.Sub(f.Since) > 24*time.Hour {
		return t.UTC().Format("Jan 2 15:04")
	}
	return t.UTC().Format("15:04")
}

// place returns the position of a time on the axis.
func (f *Fleet) place(t time.Time) float64 {
	whole := f.At.Sub(f.Since)
	if whole <= 0 {
		return 0
	}
	return min(axisWidth, max(0, axisWidth*float64(t.Sub(f.Since))/float64(whole)))
}

// lasts reports whether a span has not ended yet.
func (f *Fleet) lasts(s Span) bool { return !s.To.Before(f.At) }

func groupSpans(spans []Span, key func(Span) string) map[string][]Span {
	groups := map[string][]Span{}
	for _, s := range spans {
		groups[key(s)] = append(groups[key(s)], s)
	}
	return groups
}

func spanControl(s Span) string { return s.Control }
func spanNode(s Span) string    { return s.Node }

// wave shows on how many nodes a control did not pass over time.
type wave struct {
	Control       string
	Bars          []bar
	Peak, Lasting int // the most nodes at one time, and the nodes now
	nodes         int // at any time
}

// bar is a rectangle in a drawing that is 100 high.
type bar struct{ X, Y, Width, Height float64 }

func (f *Fleet) waves() []wave {
	var waves []wave
	for id, spans := range groupSpans(f.Spans, spanControl) {
		w := wave{Control: id, nodes: len(groupSpans(spans, spanNode))}
		var counts [waveSlots]int
		for _, s := range spans {
			if f.lasts(s) {
				w.Lasting++
			}
			from := min(waveSlots-1, int(f.place(s.From)*waveSlots/axisWidth))
			for i := from; i < max(from+1, int(f.place(s.To)*waveSlots/axisWidth)); i++ {
				counts[i]++
			}
		}
		w.Peak = slices.Max(counts[:])
		const slot = float64(axisWidth) / waveSlots
		for i, n := range counts {
			switch height := 100 * float64(n) / float64(w.Peak); {
			case n == 0:
			case i > 0 && n == counts[i-1]:
				w.Bars[len(w.Bars)-1].Width += slot
			default:
				w.Bars = append(w.Bars, bar{slot * float64(i), 100 - height, slot, height})
			}
		}
		waves = append(waves, w)
	}
	slices.SortFunc(waves, func(a, b wave) int {
		return cmp.Or(cmp.Compare(b.Lasting, a.Lasting), cmp.Compare(b.nodes, a.nodes), cmp.Compare(a.Control, b.Control))
	})
	return waves
}

// lanes is a table with the drift of several nodes.
type lanes struct {
	Axis  []string
	Lanes []lane
}

type lane struct {
	Node          string
	Marks         []mark
	Shown, Folded []string // one description for each control
	lasting       bool
}

// mark is one span in a lane.
type mark struct {
	Tone, Title string
	X, Width    float64
}

// lanes returns the drift of each node, beginning with the nodes on which it lasts.
func (f *Fleet) lanes() []lane {
	var list []lane
	for node, spans := range groupSpans(f.Spans, spanNode) {
		list = append(list, f.lane(node, spans))
	}
	slices.SortFunc(list, func(a, b lane) int {
		return cmp.Or(first(a.lasting, b.lasting), natural(a.Node, b.Node), cmp.Compare(a.Node, b.Node))
	})
	return list
}

func (f *Fleet) lane(node string, spans []Span) lane {
	l := lane{Node: node, lasting: slices.ContainsFunc(spans, f.lasts)}
	for _, s := range spans {
		tone := s.Outcome.String()
		if s.Control == "" {
			tone = Silent
		}
		x := f.place(s.From)
		l.Marks = append(l.Marks, mark{tone, f.describeSpan(s), min(x, axisWidth-markWidth), max(markWidth, f.place(s.To)-x)})
	}
	byControl := groupSpans(spans, spanControl)
	var lines []string
	for _, id := range slices.Sorted(maps.Keys(byControl)) {
		list := byControl[id]
		line := f.describeSpan(list[len(list)-1])
		if len(list) > 1 {
			line += fmt.Sprintf(", %d times", len(list))
		}
		lines = append(lines, line)
	}
	l.Shown, l.Folded = fold(lines, shownSpans)
	return l
}

func (f *Fleet) describeSpan(s Span) string {
	from, to := "from "+f.clock(s.From), "to "+f.clock(s.To)
	if !s.From.After(f.Since) {
		from = "from before"
	}
	if f.lasts(s) {
		to = "until now"
	}
	return cmp.Or(s.Control, "agent down") + " " + from + " " + to
}
