package auditsearch

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// maxListedMonths bounds the memory of the lists that a history keeps.
const maxListedMonths = 3

// history reads pieces of any time, beside the merge. It reports nothing, because most of them lie outside the period.
type history struct {
	listing    *listing
	identities []age.Identity
	keptSince  time.Time

	months map[string][]*download // nil until they are needed
	listed map[string][]offer     // by month

	failures int
	failure  error // the last one
}

func (s Search) newHistory() *history {
	h := &history{identities: s.Identities, keptSince: s.KeptSince, listed: map[string][]offer{}}
	h.listing = s.newListing(&reporter{onProblem: h.fail, warn: func(string) {}})
	return h
}

func (h *history) fail(err error) {
	h.failures++
	h.failure = err
}

// monthsUntil returns the months that begin before a time, the oldest first. With the zero time, it returns all.
func (h *history) monthsUntil(ctx context.Context, until time.Time) []string {
	if h.months == nil {
		h.months = h.listing.months(ctx, time.Time{})
	}
	months := slices.Sorted(maps.Keys(h.months))
	return slices.DeleteFunc(months, func(month string) bool { return !until.IsZero() && month > monthOf(until) })
}

func monthOf(at time.Time) string { return audittrail.Piece{First: at.UTC()}.Month() }

func (h *history) offersOf(ctx context.Context, month string) []offer {
	if offers, isListed := h.listed[month]; isListed {
		return offers
	}
	if len(h.listed) == maxListedMonths {
		clear(h.listed)
	}
	h.listed[month] = h.listing.month(ctx, month, h.months[month])
	return h.listed[month]
}

// backFrom returns the pieces that begin before a time, the newest first.
func (h *history) backFrom(ctx context.Context, until time.Time) iter.Seq[offer] {
	return func(yield func(offer) bool) {
		for _, month := range slices.Backward(h.monthsUntil(ctx, until)) {
			for _, o := range slices.Backward(h.offersOf(ctx, month)) {
				if o.piece.Overlaps(time.Time{}, until) && !yield(o) {
					return
				}
			}
		}
	}
}

// checkComplete counts a failure for each gap that contains a time, unless its entries may have expired.
func (h *history) checkComplete(ctx context.Context, at time.Time) {
	if at.Before(h.keptSince) {
		return
	}
	var chains audittrail.Chains
	for _, o := range h.offersOf(ctx, monthOf(at)) {
		chains.Add(o.piece)
	}
	for _, gap := range chains.Missing(at, at.Add(creationTime)) {
		h.fail(errors.New(gap.String()))
	}
}

// during returns the pieces of a short period.
func (h *history) during(ctx context.Context, since, until time.Time) []offer {
	var offers []offer
	for _, month := range h.monthsUntil(ctx, until) {
		if month < monthOf(since) {
			continue
		}
		for _, o := range h.offersOf(ctx, month) {
			if o.piece.Overlaps(since, until) {
				offers = append(offers, o)
			}
		}
	}
	return offers
}

// read returns the ties of each piece that it can open.
func (h *history) read(ctx context.Context, s scanner, offers iter.Seq[offer]) iter.Seq2[audittrail.Piece, ties] {
	return func(yield func(audittrail.Piece, ties) bool) {
		defer h.listing.close() // A download that is left unread would keep a node busy.
		list, stop := iter.Pull(offers)
		defer stop()
		l := loader{list: list, identities: h.identities, report: h.listing.report}
		for _, more := l.peek(); more && ctx.Err() == nil; _, more = l.peek() {
			piece, opened, isOpen := l.take(ctx)
			l.reportOtherKeys()
			if isOpen && !yield(piece, h.tiesOf(ctx, s, piece, opened)) {
				return
			}
		}
	}
}

func (h *history) tiesOf(ctx context.Context, s scanner, piece audittrail.Piece, opened audittrail.Opened) ties {
	var all ties
	for result := range s.scan(ctx, piece.Node, opened) {
		b := <-result
		if b.err != nil {
			h.fail(fmt.Errorf("%s: cannot decompress the rest of it: %w", piece.Name(), b.err))
		}
		all.logins = append(all.logins, b.logins...)
		all.creations = append(all.creations, b.creations...)
	}
	return all
}
