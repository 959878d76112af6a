package auditsearch

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// Search is a query over the pieces of one cluster.
type Search struct {
	Query
	Sources    []auditfetch.Source // the cheapest first
	Heads      []audittrail.Piece  // pieces that are known to have been written
	Family     *lineage.Family     // nil: the pieces of all lineages are searched
	Unreadable error               // why further sources are missing; may be nil
	Absences   []auditfetch.Absence
	// IsFolder means that nothing knows what has followed the newest piece of the sources.
	IsFolder bool
	// NodeName returns the name for a node's address or id.
	NodeName   func(string) string
	KeptSince  time.Time // older pieces may have expired
	Identities []age.Identity

	// Problem reports what makes the result incomplete, such as a damaged piece. The search goes on.
	Problem func(error)
	// Warn reports what takes no entry from the result.
	Warn func(string)
	// BetweenPieces lets the caller write what it has collected. An error ends the search.
	BetweenPieces func() error
}

// Summary is what a search has seen.
type Summary struct {
	Pieces   int       // that were read
	Problems int       // that were reported
	End      time.Time // of the newest known piece
}

// Lines calls each with every entry that matches, in the order of time. A line has the server's bytes, without a newline.
// An error of each ends the search.
func (s Search) Lines(ctx context.Context, each func(line []byte) error) (Summary, error) {
	return s.run(ctx, true, func(f *found) error { return each(f.line) })
}

// Requests is [Search.Lines] with one call for a request and its response.
func (s Search) Requests(ctx context.Context, each func(Request) error) (Summary, error) {
	return s.run(ctx, false, func(f *found) error { return each(f.Request) })
}

func (s Search) run(ctx context.Context, keepsLines bool, emit func(*found) error) (Summary, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	report := &reporter{onProblem: s.Problem, warn: s.Warn}
	if s.Unreadable != nil {
		report.problem(s.Unreadable)
	}
	all := s.newListing(report)
	defer all.close()
	list, stop := iter.Pull(all.offers(ctx, s.Since))
	defer stop()
	m := merge{
		scanner: scanner{matcher: newMatcher(s.Query), people: s.People, keepsLines: keepsLines},
		loader:  loader{list: list, query: s.Query, identities: s.Identities, report: report},
		senders: newSenders(s.People, s.newHistory(), report),
		order:   order{emit: emit, waiting: map[string]place{}},
		report:  report,

		betweenPieces: s.BetweenPieces,
	}
	m.senders.findEntities(ctx, s.Query)
	err := m.run(ctx)
	m.loader.reportOtherKeys()
	if err != nil {
		return Summary{Pieces: m.pieces, Problems: report.problems}, err
	}
	for more := true; more; { // Later pieces show whether some are missing at the end of the period.
		_, more = list()
	}
	all.reportLineages()
	m.senders.reportUntied()
	end := s.reportMissing(report, &all.chains)
	return Summary{Pieces: m.pieces, Problems: report.problems, End: end}, ctx.Err()
}

// reporter counts the problems.
type reporter struct {
	onProblem func(error)
	warn      func(string)
	problems  int
}

func (r *reporter) problem(err error) {
	r.problems++
	r.onProblem(err)
}

// cursor is a piece that is being read.
type cursor struct {
	name       string
	blocks     <-chan chan block
	found      []*found // of the current block
	unreadable unreadable
}

// merge reads all pieces whose times overlap at once, and always takes the oldest of their next entries.
type merge struct {
	scanner scanner
	loader  loader
	senders *senders
	order   order
	report  *reporter
	open    []*cursor // each has an entry
	pieces  int

	betweenPieces func() error
}

func (m *merge) run(ctx context.Context) error {
	next, hasNext := m.loader.peek()
	for ctx.Err() == nil {
		oldest := m.oldest()
		isNextsTurn := hasNext && (oldest == nil || next.First.Before(oldest.found[0].Time))
		var err error
		switch {
		case isNextsTurn:
			err = cmp.Or(m.order.advance(next.First), m.betweenPieces())
			// After the period, only the responses to its last requests are of interest.
			hasNext = !m.loader.query.isPast(next.First) || len(m.order.waiting) > 0
			if hasNext {
				m.openNext(ctx)
				next, hasNext = m.loader.peek()
			}
		case oldest != nil:
			err = m.order.add(oldest.found[0])
			oldest.found[0] = nil
			oldest.found = oldest.found[1:]
			m.fill(ctx, oldest)
		default:
			return m.order.finish()
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (m *merge) oldest() *cursor {
	if len(m.open) == 0 {
		return nil
	}
	return slices.MinFunc(m.open, func(a, b *cursor) int { return a.found[0].Time.Compare(b.found[0].Time) })
}

func (m *merge) openNext(ctx context.Context) {
	piece, opened, isOpen := m.loader.take(ctx)
	if !isOpen {
		return
	}
	m.pieces++
	c := &cursor{name: piece.Name(), blocks: m.scanner.scan(ctx, piece.Node, opened)}
	m.open = append(m.open, c)
	m.fill(ctx, c)
}

// fill waits for the next entry of a piece, or closes the piece.
func (m *merge) fill(ctx context.Context, c *cursor) {
	for len(c.found) == 0 {
		result, more := <-c.blocks
		if !more {
			m.open = slices.DeleteFunc(m.open, func(other *cursor) bool { return other == c })
			m.reportUnreadable(c)
			return
		}
		b := <-result
		if b.err != nil {
			m.report.problem(fmt.Errorf("%s: cannot decompress the rest of it: %w", c.name, b.err))
		}
		m.senders.identify(ctx, b)
		c.found = b.found
		c.unreadable.add(b.unreadable)
	}
}

func (m *merge) reportUnreadable(c *cursor) {
	const byHand = "read the piece with age -d and zstd -d: see imagebuild help audit-search"
	if n := c.unreadable.torn; n > 0 {
		m.report.warn(fmt.Sprintf("%s has %s, as after a power cut or a full disk", c.name, page.Plural(n, "incomplete entry", "incomplete entries")))
	}
	if c.unreadable.jsonx > 0 {
		m.report.problem(hints.With(fmt.Errorf("%s has entries in the format jsonx, which cannot be searched", c.name), byHand))
	}
	if n := c.unreadable.invalid; n > 0 {
		m.report.problem(hints.With(fmt.Errorf("%s has %s", c.name, page.Plural(n, "line that is no entry", "lines that are no entries")), byHand))
	}
	if n := c.unreadable.shortened; n > 0 {
		m.report.warn(fmt.Sprintf("%s has %s of more than %d MiB, whose long values are left out. For those, %s", c.name,
			page.Plural(n, "entry", "entries"), maxLine>>20, byHand))
	}
}
