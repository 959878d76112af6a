package auditsearch

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// offer is a piece and the sources that have it, in the order in which they are tried.
type offer struct {
	piece   audittrail.Piece
	sources []*download
}

// listing finds the pieces of all sources.
type listing struct {
	sources []*download
	report  *reporter
	chains  audittrail.Chains

	family     *lineage.Family
	ownStreams map[string]bool     // count whichever lineage their pieces name
	lineages   map[lineage.ID]bool // of the other streams
}

func (s Search) newListing(report *reporter) *listing {
	l := &listing{report: report, family: s.Family, ownStreams: map[string]bool{}, lineages: map[lineage.ID]bool{}}
	for _, source := range s.Sources {
		l.sources = append(l.sources, &download{Source: source})
	}
	for _, head := range s.Heads {
		l.chains.Expect(head)
		l.ownStreams[head.Stream] = true
	}
	return l
}

// close ends the downloads that are under way.
func (l *listing) close() {
	for _, source := range l.sources {
		source.close()
	}
}

// reportLineages names the lineages that were left out, or that could not be told apart.
func (l *listing) reportLineages() {
	if l.family == nil && len(l.lineages) > 1 {
		l.report.warn(fmt.Sprintf("The pieces are from %d lineages, which are searched together, so some may be from a copy for tests: "+
			"see imagebuild help lineage", len(l.lineages)))
	}
	for _, id := range slices.Sorted(maps.Keys(l.lineages)) {
		if l.family.Excludes(id) {
			l.report.warn(fmt.Sprintf("The pieces of the lineage %s are left out, because it is another cluster, such as a copy for tests: "+
				"see imagebuild help lineage", id))
		}
	}
}

// admits reports whether a piece is from the cluster or from one of its ancestors.
func (l *listing) admits(p audittrail.Piece) bool {
	if l.ownStreams[p.Stream] {
		return true
	}
	l.lineages[p.Lineage] = true
	return !l.family.Excludes(p.Lineage)
}

// offers returns the pieces from the month of since on, by their first entries. It keeps only one month in memory.
func (l *listing) offers(ctx context.Context, since time.Time) iter.Seq[offer] {
	return func(yield func(offer) bool) {
		months := l.months(ctx, since)
		for _, month := range slices.Sorted(maps.Keys(months)) {
			for _, o := range l.month(ctx, month, months[month]) {
				if !yield(o) {
					return
				}
			}
		}
	}
}

// months returns the sources of each month from that of since on.
func (l *listing) months(ctx context.Context, since time.Time) map[string][]*download {
	months := map[string][]*download{}
	for _, source := range l.sources {
		names, err := source.Months(ctx, since)
		if err != nil {
			l.report.problem(fmt.Errorf("cannot list %s: %w", source.Name(), err))
		}
		for _, name := range names {
			months[name] = append(months[name], source)
		}
	}
	return months
}

func (l *listing) month(ctx context.Context, month string, sources []*download) []offer {
	var offers []offer
	index := map[audittrail.Piece]int{}
	for _, source := range sources {
		pieces, err := source.List(ctx, month)
		if err != nil {
			l.report.problem(fmt.Errorf("cannot list %s of %s: %w", month, source.Name(), err))
		}
		for _, listed := range pieces {
			if !l.admits(listed.Piece) {
				continue
			}
			i, isKnown := index[listed.Piece]
			if !isKnown {
				i = len(offers)
				index[listed.Piece] = i
				offers = append(offers, offer{piece: listed.Piece})
				l.chains.Add(listed.Piece)
			}
			offers[i].sources = append(offers[i].sources, source)
		}
	}
	slices.SortFunc(offers, func(a, b offer) int { return audittrail.Compare(a.piece, b.piece) })
	return offers
}
