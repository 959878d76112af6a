package clusterdir

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// AuditStream is what the directory knows of one stream of the audit log. Without it, nothing would show that somebody has
// deleted the last pieces of a destroyed machine, or all of them.
type AuditStream struct {
	Head audittrail.Piece `json:"head"`
	Host string           `json:"host"`
	End  AuditEnd         `json:"end,omitzero"`
	// Former means that its cluster was deleted with its backups. People may delete its pieces too, so only a search misses them.
	Former bool `json:"former,omitempty"`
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
	AuditLost  = "lost"  // Its machine was destroyed without handing out what followed the head.
)

// HasEnded reports whether a command has destroyed the stream's machine.
func (s AuditStream) HasEnded() bool { return s.End.How != "" }

// AuditStreams has one entry for each stream, in the order in which they were first seen.
type AuditStreams []AuditStream

// With returns the list with later news about some streams. An earlier head never replaces a later one.
func (all AuditStreams) With(news ...AuditStream) AuditStreams {
	all = slices.Clone(all)
	for _, s := range news {
		i := all.index(s.Head.Stream)
		switch {
		case s.Head.IsZero():
		case i < 0:
			all = append(all, s)
		case s.Head.Number >= all[i].Head.Number:
			all[i] = s
		}
	}
	return all
}

func (all AuditStreams) index(stream string) int {
	return slices.IndexFunc(all, func(s AuditStream) bool { return s.Head.Stream == stream })
}

// merge joins two copies of the record. Of equal heads, the one with an end counts.
func (all AuditStreams) merge(others AuditStreams) AuditStreams {
	ended := slices.DeleteFunc(slices.Clone(all), func(s AuditStream) bool { return !s.HasEnded() })
	return all.With(others...).With(ended...)
}

// LastAt returns the stream of the last machine at a host. It is zero if there is none.
func (all AuditStreams) LastAt(host string) AuditStream {
	for _, s := range slices.Backward(all) {
		if s.Host == host {
			return s
		}
	}
	return AuditStream{}
}

// AsFormer returns the streams of a cluster that the directory forgets.
func (all AuditStreams) AsFormer() AuditStreams {
	all = slices.Clone(all)
	for i := range all {
		all[i].Former = true
	}
	return all
}
