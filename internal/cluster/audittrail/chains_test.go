package audittrail

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func hour(n int) time.Time { return noon.Add(time.Duration(n) * time.Hour) }

func TestMissingPiecesAreFound(t *testing.T) {
	w, _ := newWriter(t)
	pieces := []Piece{{}} // Piece n has an entry of hour n.
	for n := 1; n <= 8; n++ {
		pieces = append(pieces, seal(t, &w, entry(hour(n), "a")).Piece)
	}
	for name, c := range map[string]struct {
		there        []int
		head         int
		since, until time.Time
		want         []string
	}{
		"complete, in any order and twice": {there: []int{3, 1, 4, 2, 3}, head: 4},
		"in the middle":                    {there: []int{1, 2, 5, 7}, want: []string{"3-4", "6-6"}},
		"the beginning":                    {there: []int{3, 4}, want: []string{"1-2"}},
		"an expired beginning":             {there: []int{3, 4}, since: hour(2).Add(time.Second)},
		"a partly expired beginning":       {there: []int{3, 4}, since: hour(2).Add(time.Millisecond), want: []string{"1-2"}},
		"the end":                          {there: []int{1, 2}, head: 4, want: []string{"3-4"}},
		"a whole stream":                   {head: 4, want: []string{"1-4"}},
		"an expired stream":                {head: 4, since: hour(5)},
		"an outdated head":                 {there: []int{1, 2, 3}, head: 2},
		"after the period":                 {there: []int{1, 2, 3, 6}, until: hour(2)},
		"in the period, which has no more": {there: []int{1, 8}, since: hour(3), until: hour(4), want: []string{"2-7"}},
	} {
		var chains Chains
		chains.Expect(pieces[c.head])
		for _, n := range c.there {
			chains.Add(pieces[n])
		}
		var got []string
		for _, gap := range chains.Missing(c.since, c.until) {
			got = append(got, fmt.Sprintf("%d-%d", gap.From, gap.To))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: missing %v, want %v", name, got, c.want)
		}
	}
}

func TestLostEntriesLeaveAGap(t *testing.T) {
	w, _ := newWriter(t)
	var chains Chains
	chains.Add(seal(t, &w, entry(hour(1), "a")).Piece)
	w.Head = w.Lost(hour(2))
	chains.Add(seal(t, &w, entry(hour(3), "a")).Piece)

	want := fmt.Sprintf("[piece 2 of prod-1 (stream %s) is missing, with entries from 2027-01-05T13:00:00Z to 2027-01-05T14:00:00Z]", w.Head.Stream)
	if got := fmt.Sprint(chains.Missing(time.Time{}, time.Time{})); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if heads := chains.Heads(); !slices.Equal(heads, []Piece{w.Head}) {
		t.Errorf("heads: %v", heads)
	}
}
