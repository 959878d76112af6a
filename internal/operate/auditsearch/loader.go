package auditsearch

import (
	"context"
	"errors"
	"fmt"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// offersAhead is how many pieces one request to a source can name.
const offersAhead = 500

// loader opens the pieces of a period in their order.
type loader struct {
	list       func() (offer, bool)
	query      Query
	identities []age.Identity
	report     *reporter

	queue     []offer
	otherKeys struct {
		count       int
		first, last audittrail.Piece
	}
}

// peek returns the next piece, which may lie after the period.
func (l *loader) peek() (p audittrail.Piece, found bool) {
	for len(l.queue) < offersAhead {
		o, more := l.list()
		if !more {
			break
		}
		if o.piece.Overlaps(l.query.Since, o.piece.Last) {
			l.queue = append(l.queue, o)
		}
	}
	if len(l.queue) == 0 {
		return p, false
	}
	return l.queue[0].piece, true
}

// take opens the piece of peek. If no source has a good copy, it reports that.
func (l *loader) take(ctx context.Context) (p audittrail.Piece, opened audittrail.Opened, isOpen bool) {
	o := l.queue[0]
	l.queue = l.queue[1:]
	var failures []error
	for _, source := range o.sources {
		content, err := source.get(ctx, o.piece, func() []audittrail.Piece { return l.following(source) })
		if err == nil {
			opened, err = audittrail.Open(o.piece, content, l.identities...)
		}
		switch {
		case ctx.Err() != nil:
			return o.piece, opened, false
		case errors.As(err, new(*age.NoIdentityMatchError)):
			l.noteOtherKeys(o.piece)
			return o.piece, opened, false
		case err != nil:
			failures = append(failures, fmt.Errorf("%s in %s: %w", o.piece.Name(), source.Name(), err))
			continue
		}
		for _, failure := range failures {
			l.report.warn(fmt.Sprintf("%v; reading the copy in %s", hints.Render(failure), source.Name()))
		}
		return o.piece, opened, true
	}
	l.report.problem(errors.Join(failures...))
	return o.piece, opened, false
}

// following returns the next pieces of the period for which a source is the first that still answers.
func (l *loader) following(source *download) []audittrail.Piece {
	var pieces []audittrail.Piece
	for _, o := range l.queue {
		if !l.query.isPast(o.piece.First) && o.preferred() == source {
			pieces = append(pieces, o.piece)
		}
	}
	return pieces
}

func (o offer) preferred() *download {
	for _, source := range o.sources {
		if source.failures < maxFailures {
			return source
		}
	}
	return nil
}

func (l *loader) noteOtherKeys(p audittrail.Piece) {
	if l.otherKeys.count == 0 {
		l.otherKeys.first = p
	}
	l.otherKeys.last = p
	l.otherKeys.count++
}

// reportOtherKeys reports those pieces together, because a wrong key fails for all of them.
func (l *loader) reportOtherKeys() {
	o := l.otherKeys
	if o.count == 0 {
		return
	}
	l.otherKeys.count = 0
	names := o.first.Name()
	if o.count > 1 {
		names += " to " + o.last.Name()
	}
	l.report.problem(hints.With(fmt.Errorf("%s encrypted to other keys: %s", page.Plural(o.count, "piece is", "pieces are"), names),
		"get the latest keys/backup.key.age from version control, or name the key of a recipient with --identity"))
}
