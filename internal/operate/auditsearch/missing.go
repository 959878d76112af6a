package auditsearch

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// reportMissing has one rule: whatever can hide an entry of the period is a problem. It returns the end of the newest piece.
func (s Search) reportMissing(report *reporter, chains *audittrail.Chains) (end time.Time) {
	since := s.promisedSince()
	for _, gap := range chains.Missing(since, s.Until) {
		text := gap.String()
		if gap.LastTime.Before(s.KeptSince) {
			text += ", and older than keep_audit_for"
		}
		report.problem(errors.New(text))
	}
	heads := chains.Heads()
	for _, absence := range s.Absences {
		absence = absence.Narrowed(heads, s.Heads, s.NodeName)
		if absence.Overlaps(since, s.Until) {
			report.problem(errors.New(absence.String()))
		}
	}
	for _, head := range heads {
		if head.Last.After(end) {
			end = head.Last
		}
	}
	if s.IsFolder {
		s.reportEndOfFolder(report, end)
		s.reportEndsOfLineages(report, heads, end)
	}
	return end
}

// promisedSince returns the beginning of the period that must be complete. Without one, nobody asks for expired entries.
func (s Search) promisedSince() time.Time {
	asksForExpired := !s.Since.IsZero() || s.isPast(s.KeptSince)
	if asksForExpired {
		return s.Since
	}
	return s.KeptSince
}

// reportEndsOfLineages keeps the pieces of a copy or of a restored cluster from hiding that the original's have ended.
func (s Search) reportEndsOfLineages(report *reporter, heads []audittrail.Piece, end time.Time) {
	ends := map[lineage.ID]time.Time{}
	for _, head := range heads {
		if head.Last.After(ends[head.Lineage]) {
			ends[head.Lineage] = head.Last
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ends)) {
		if ends[id].Before(end) && !s.isPast(ends[id]) {
			report.problem(hints.With(fmt.Errorf("the folder lacks the entries of the lineage %s after %s", id, ends[id].Format(time.RFC3339)),
				"search the cluster's directory, which knows whether that was a copy, or a cluster that has ended"))
		}
	}
}

// reportEndOfFolder takes a period that has not ended for one that ends with the folder.
func (s Search) reportEndOfFolder(report *reporter, end time.Time) {
	const remedy = "fetch again, or search the cluster's directory"
	endsBefore := func(at time.Time) bool { return end.Before(at.Truncate(time.Second)) }
	hasEnded := s.isPast(time.Now())
	switch {
	case end.IsZero():
		report.problem(hints.With(errors.New("the folder has no entries of this period"), remedy))
	case endsBefore(s.Since), hasEnded && endsBefore(s.Until):
		report.problem(hints.With(fmt.Errorf("the folder lacks the entries after %s", end.Format(time.RFC3339)), remedy))
	}
}
