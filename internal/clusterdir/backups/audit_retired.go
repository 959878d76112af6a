package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// A cloud's group replaces machines without up, so the record cannot say that their streams are complete. The node says that
// itself, with a final piece.

// retirements returns the recorded streams of the gone machines that have left a final piece, with their ends.
func retirements(ctx context.Context, r *clusterdir.Run, record clusterdir.Record, v clusterdir.View) ([]clusterdir.AuditStream, error) {
	open := streamsOfGoneMachines(r.Dir, record, v)
	if len(open) == 0 {
		return nil, nil
	}
	earliest := slices.MinFunc(open, func(a, b clusterdir.AuditStream) int { return a.Seen.Compare(b.Seen) })
	finals, err := finalPieces(ctx, r, v, earliest.Seen)
	var retired []clusterdir.AuditStream
	for _, final := range finals {
		retired = append(retired, endedBy(final, open)...)
	}
	return retired, err
}

func streamsOfGoneMachines(dir clusterdir.Directory, record clusterdir.Record, v clusterdir.View) []clusterdir.AuditStream {
	absences := absencesIn(dir, record, v)
	return slices.DeleteFunc(slices.Clone(record.Audit), func(s clusterdir.AuditStream) bool {
		isGone := slices.ContainsFunc(absences, func(a absence) bool { return a.isGone && a.host == s.Host })
		return !isGone || s.HasEnded() || isHeld(v, s)
	})
}

// finalPieces returns what it has found also with an error.
func finalPieces(ctx context.Context, r *clusterdir.Run, v clusterdir.View, since time.Time) ([]audittrail.Piece, error) {
	sources := auditfetch.Sources{All: []auditfetch.Source{localAudit(r)}}
	errs := []error{addAuditStores(ctx, r, v, &sources)}
	ctx, cancel := context.WithTimeout(ctx, 3*listTime)
	defer cancel()
	var finals []audittrail.Piece
	for _, source := range sources.All {
		pieces, err := auditfetch.ListSince(ctx, source, since)
		errs = append(errs, err)
		for _, listed := range pieces {
			if listed.Piece.IsFinal() {
				finals = append(finals, listed.Piece)
			}
		}
	}
	return finals, errors.Join(errs...)
}

// endedBy returns the streams of the machine that has written a final piece. A run records all streams of a machine with one
// time, which tells them from those of an earlier machine at that host.
func endedBy(final audittrail.Piece, open []clusterdir.AuditStream) []clusterdir.AuditStream {
	end := clusterdir.AuditEnd{How: clusterdir.AuditSaved, Time: final.Last}
	var ended []clusterdir.AuditStream
	for _, s := range open {
		isOfMachine := slices.ContainsFunc(open, func(other clusterdir.AuditStream) bool {
			isNamed := other.Head.IsOfSameStream(final) || final.IsFinalOf(other.Standby.NodeID)
			return isNamed && other.Host == s.Host && other.Seen.Equal(s.Seen)
		})
		if isOfMachine {
			s.End = end
			ended = append(ended, s)
		}
	}
	if len(ended) == 0 {
		return nil
	}
	return append(ended, clusterdir.AuditStream{Head: final, Host: ended[0].Host, End: end})
}
