package audittrail

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Chains finds missing pieces from names alone. It needs little memory, however many pieces it is given. The zero value
// is ready for use.
type Chains struct {
	runs  map[string][]run // by stream, in the order of their numbers
	heads map[string]Piece
}

// run is a series of pieces without a gap.
type run struct{ first, last Piece }

// Add notes that a piece is there. Pieces may come in any order, and more than once.
func (c *Chains) Add(p Piece) {
	if c.runs == nil {
		c.runs = map[string][]run{}
	}
	runs := c.runs[p.Stream]
	i, _ := slices.BinarySearchFunc(runs, p.Number, func(r run, number uint64) int { return cmp.Compare(r.last.Number, number) })
	isKnown := i < len(runs) && runs[i].first.Number <= p.Number
	if isKnown {
		return
	}
	runs = slices.Insert(runs, i, run{p, p})
	runs = joinNext(runs, i)
	c.runs[p.Stream] = joinNext(runs, i-1)
	c.Expect(p)
}

// joinNext merges run i with the next one if no piece is missing between them.
func joinNext(runs []run, i int) []run {
	if i < 0 || i+1 >= len(runs) || runs[i].last.Number+1 != runs[i+1].first.Number {
		return runs
	}
	runs[i].last = runs[i+1].last
	return slices.Delete(runs, i+1, i+2)
}

// Expect notes that a piece was written, as a node or a record says. Nothing else shows that a stream's end, or a whole
// stream, is missing.
func (c *Chains) Expect(head Piece) {
	if c.heads == nil {
		c.heads = map[string]Piece{}
	}
	if head.Number > c.heads[head.Stream].Number {
		c.heads[head.Stream] = head
	}
}

// Heads returns the newest piece of each stream that was added or expected, in the order of [Compare].
func (c *Chains) Heads() []Piece {
	var heads []Piece
	for _, head := range c.heads {
		heads = append(heads, head)
	}
	slices.SortFunc(heads, Compare)
	return heads
}

// Gap is a series of missing pieces.
type Gap struct {
	Node     string    `json:"node"`
	Stream   string    `json:"stream"`
	From     uint64    `json:"from"`           // the number of the first missing piece
	To       uint64    `json:"to"`             // the number of the last one
	After    time.Time `json:"after,omitzero"` // the last entry before the gap; zero if no earlier piece was added
	LastTime time.Time `json:"last"`           // the last missing entry
}

// GapOf returns the gap that the loss of one piece leaves.
func GapOf(p Piece) Gap {
	return Gap{Node: p.Node, Stream: p.Stream, From: p.Number, To: p.Number, After: p.After, LastTime: p.Last}
}

// Contains reports whether a piece belongs into the gap.
func (g Gap) Contains(p Piece) bool {
	return p.Stream == g.Stream && g.From <= p.Number && p.Number <= g.To
}

// String describes the gap in a sentence without a full stop.
func (g Gap) String() string {
	pieces := fmt.Sprintf("pieces %d to %d of %s (stream %s) are missing", g.From, g.To, g.Node, g.Stream)
	if g.From == g.To {
		pieces = fmt.Sprintf("piece %d of %s (stream %s) is missing", g.To, g.Node, g.Stream)
	}
	if g.After.IsZero() {
		return fmt.Sprintf("%s, with entries up to %s", pieces, g.LastTime.Format(time.RFC3339))
	}
	return fmt.Sprintf("%s, with entries from %s to %s", pieces, g.After.Format(time.RFC3339), g.LastTime.Format(time.RFC3339))
}

// Missing returns the gaps that can hide entries of a period. A zero time leaves that end open. The caller has added all
// pieces of [Store.Months] for since, also those after until, and passes no since that is older than the retention.
func (c *Chains) Missing(since, until time.Time) []Gap {
	var gaps []Gap
	for stream, head := range c.heads {
		var before Piece
		note := func(to uint64, last time.Time) {
			if to > before.Number && overlaps(before.Last, last, since, until) {
				gaps = append(gaps, Gap{Node: head.Node, Stream: stream, From: before.Number + 1, To: to, After: before.Last, LastTime: last})
			}
		}
		for _, r := range c.runs[stream] {
			note(r.first.Number-1, r.first.After)
			before = r.last
		}
		note(head.Number, head.Last)
	}
	slices.SortFunc(gaps, func(a, b Gap) int {
		return cmp.Or(a.LastTime.Compare(b.LastTime), strings.Compare(a.Stream, b.Stream), cmp.Compare(a.From, b.From))
	})
	return gaps
}
