package clusterdir

import (
	"cmp"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// AuditStream is what the directory knows of one stream of the audit log. Without it, nothing would show that somebody has
// deleted the last pieces of a destroyed machine, or all of them.
type AuditStream struct {
	Head audittrail.Piece `json:"head,omitzero"`
	// Standby takes the place of Head for a node that has written no entry yet. It can become active and fail between two runs.
	Standby AuditStandby `json:"standby,omitzero"`
	Host    string       `json:"host"`
	// Seen is a time at which the node had no entry after Head, by its own clock.
	Seen time.Time `json:"seen,omitzero"`
	End  AuditEnd  `json:"end,omitzero"`
	// Former means that its cluster was deleted with its backups. People may delete its pieces too, so only a search misses them.
	Former bool `json:"former,omitempty"`
}

// AuditStandby is a node without a stream.
type AuditStandby struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
}

// AuditEnd says how a stream has ended.
type AuditEnd struct {
	How  string    `json:"how"`
	By   string    `json:"by,omitempty"`
	Time time.Time `json:"time"`
	// InFolder means that the last pieces went to [BackupsDir] on that person's computer, and not to an object store.
	InFolder bool `json:"in_folder,omitempty"`
}

// The ways in which a stream ends.
const (
	AuditSaved = "saved" // The head is its last piece.
	AuditLost  = "lost"  // Its machine has gone without handing out what followed the head.
)

// HasEnded reports whether the stream's machine is known to be gone.
func (s AuditStream) HasEnded() bool { return s.End.How != "" }

// Node returns the name of the stream's node.
func (s AuditStream) Node() string { return cmp.Or(s.Head.Node, s.Standby.Name) }

func (s AuditStream) key() string { return cmp.Or(s.Head.Stream, s.Standby.NodeID) }

// AuditStreams has one entry for each stream, in the order in which they were first seen.
type AuditStreams []AuditStream

// With returns the list with later news about some streams. An earlier head never replaces a later one.
func (all AuditStreams) With(news ...AuditStream) AuditStreams {
	all = slices.Clone(all)
	for _, s := range news {
		i := all.index(s.key())
		switch {
		case s.key() == "":
		case i < 0:
			all = append(all, s)
		case s.Head.Number >= all[i].Head.Number:
			all[i] = s
		}
	}
	return all
}

func (all AuditStreams) index(key string) int {
	return slices.IndexFunc(all, func(s AuditStream) bool { return s.key() == key })
}

// merge joins two copies of the record. Of equal heads, the one with an end counts.
func (all AuditStreams) merge(others AuditStreams) AuditStreams {
	ended := slices.DeleteFunc(slices.Clone(all), func(s AuditStream) bool { return !s.HasEnded() })
	return all.With(others...).With(ended...)
}

// WithEnd returns the list after some open streams have ended.
func (all AuditStreams) WithEnd(end AuditEnd, selects func(AuditStream) bool) AuditStreams {
	all = slices.Clone(all)
	for i, s := range all {
		if !s.HasEnded() && selects(s) {
			all[i].End = end
		}
	}
	return all
}

// AsFormer returns the streams of a cluster that the directory forgets.
func (all AuditStreams) AsFormer() AuditStreams {
	all = slices.Clone(all)
	for i := range all {
		all[i].Former = true
	}
	return all
}

// AuditLosses are the losses within streams. A loss at the end of a stream is its [AuditEnd].
type AuditLosses struct {
	Gaps      []audittrail.Gap `json:"gaps,omitempty"`
	Overflows []AuditOverflow  `json:"overflows,omitempty"`
}

// AuditOverflow is a time at which a node has deleted entries, because its audit partition was full.
type AuditOverflow struct {
	Node string    `json:"node"`
	Time time.Time `json:"time"`
}

// Equal reports whether both are the same event.
func (o AuditOverflow) Equal(other AuditOverflow) bool {
	return o.Node == other.Node && o.Time.Equal(other.Time)
}

// With returns the losses together with further ones.
func (l AuditLosses) With(further AuditLosses) AuditLosses {
	return AuditLosses{Gaps: slices.Concat(l.Gaps, further.Gaps), Overflows: slices.Concat(l.Overflows, further.Overflows)}
}
