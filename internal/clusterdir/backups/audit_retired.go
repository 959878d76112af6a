package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// A cloud's group replaces machines without up, so the record cannot say that their streams are complete. The node says that
// itself, with a final piece.

// retirements returns the news for the record about the gone machines that have left a final piece. Their successors may have
// gone too before any run has recorded them, so it then includes the streams that only the stores know.
func retirements(ctx context.Context, r *clusterdir.Run, record clusterdir.Record, v clusterdir.View) ([]clusterdir.AuditStream, error) {
	open := streamsOfGoneMachines(r.Dir, record, v)
	if len(open) == 0 {
		return nil, nil
	}
	since := slices.MinFunc(open, func(a, b clusterdir.AuditStream) int { return a.Seen.Compare(b.Seen) }).Seen
	heads, err := storedHeads(ctx, r, v, since)
	if err != nil {
		return nil, err
	}
	var news []clusterdir.AuditStream
	for _, head := range heads {
		if head.IsFinal() {
			news = append(news, endedBy(head, open)...)
		}
	}
	if len(news) == 0 {
		return nil, nil
	}
	record.Audit = record.Audit.With(news...)
	successors, err := withoutHeld(ctx, unrecorded(heads, since, record, v), v)
	if err != nil {
		return nil, err
	}
	return append(news, successors...), nil
}

// withoutHeld leaves an open stream only if its machine is certainly gone. The stores were listed after the view, so a
// node may have uploaded its first piece since, or may have joined.
func withoutHeld(ctx context.Context, streams []clusterdir.AuditStream, v clusterdir.View) ([]clusterdir.AuditStream, error) {
	if !slices.ContainsFunc(streams, isOpen) {
		return streams, nil
	}
	later := askAgain(ctx, v)
	streams = slices.DeleteFunc(streams, func(s clusterdir.AuditStream) bool { return isHeld(later, s) })
	isAnyHidden := len(later.Select(keepsAudit)) < len(v.Nodes)
	for _, s := range streams {
		if isOpen(s) && (isAnyHidden || s.Head.Last.After(v.Time)) {
			return nil, errors.New("a node that has not answered may have an unrecorded stream")
		}
	}
	return streams, nil
}

func isOpen(s clusterdir.AuditStream) bool { return !s.HasEnded() }

// askAgain returns the present status of those nodes that have answered, and answer again.
func askAgain(ctx context.Context, v clusterdir.View) clusterdir.View {
	var later clusterdir.View
	nodes := v.Select(clusterdir.Node.Answers)
	for i, answer := range nodeclient.Each(ctx, clusterdir.Clients(nodes), nodeclient.Status) {
		if answer.Err == nil {
			n := nodes[i]
			n.Status = &answer.Result
			later.Nodes = append(later.Nodes, n)
		}
	}
	return later
}

// unrecorded returns the cluster's streams since a time that neither the record nor a node knows. The node's name stands for
// the host.
func unrecorded(heads []audittrail.Piece, since time.Time, record clusterdir.Record, v clusterdir.View) []clusterdir.AuditStream {
	var streams []clusterdir.AuditStream
	for _, head := range heads {
		s := clusterdir.AuditStream{Head: head, Host: head.Node}
		isRecorded := slices.ContainsFunc(record.Audit, func(known clusterdir.AuditStream) bool { return known.Head.IsOfSameStream(head) })
		if isRecorded || isHeld(v, s) || head.Last.Before(since) || record.FamilyIn(v).Excludes(head.Lineage) {
			continue
		}
		if head.IsFinal() {
			s = endOfStream(head, head.Node)
		}
		streams = append(streams, s)
	}
	return streams
}

// endOfStream leaves the mark out of the piece's name, because 0.6.0 could otherwise not read the record.
func endOfStream(final audittrail.Piece, host string) clusterdir.AuditStream {
	final.Ends = ""
	return clusterdir.AuditStream{Head: final, Host: host, End: clusterdir.AuditEnd{How: clusterdir.AuditSaved, Time: final.Last}}
}

func streamsOfGoneMachines(dir clusterdir.Directory, record clusterdir.Record, v clusterdir.View) []clusterdir.AuditStream {
	absences := absencesIn(dir, record, v)
	return slices.DeleteFunc(slices.Clone(record.Audit), func(s clusterdir.AuditStream) bool {
		isGone := slices.ContainsFunc(absences, func(a absence) bool { return a.isGone && a.host == s.Host })
		return !isGone || s.HasEnded() || isHeld(v, s)
	})
}

func storedHeads(ctx context.Context, r *clusterdir.Run, v clusterdir.View, since time.Time) ([]audittrail.Piece, error) {
	sources := auditfetch.Sources{All: []auditfetch.Source{localAudit(r)}}
	if err := addAuditStores(ctx, r, v, &sources); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 3*listTime)
	defer cancel()
	var chains audittrail.Chains
	for _, source := range sources.All {
		pieces, err := auditfetch.ListSince(ctx, source, since)
		if err != nil {
			return nil, err
		}
		for _, listed := range pieces {
			chains.Add(listed.Piece)
		}
	}
	return chains.Heads(), nil
}

// endedBy returns the streams of the machine that has written a final piece. A run records all streams of a machine with one
// time, which tells them from those of an earlier machine at that host.
func endedBy(final audittrail.Piece, open []clusterdir.AuditStream) []clusterdir.AuditStream {
	var ended []clusterdir.AuditStream
	for _, s := range open {
		isOfMachine := slices.ContainsFunc(open, func(other clusterdir.AuditStream) bool {
			isNamed := other.Head.IsOfSameStream(final) || final.IsFinalOf(other.Standby.NodeID)
			return isNamed && other.Host == s.Host && other.Seen.Equal(s.Seen)
		})
		if isOfMachine {
			s.End = endOfStream(final, s.Host).End
			ended = append(ended, s)
		}
	}
	if len(ended) == 0 {
		return nil
	}
	return append(ended, endOfStream(final, ended[0].Host))
}
