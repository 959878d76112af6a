package backups

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// This file has the rule that a search, status and up share: a stream is complete if its machine was saved, or if its node
// can hand it out now. Every other stream is absent after its last piece.

// absence is that of one machine.
type absence struct {
	auditfetch.Absence
	host string
	// isGone means that the machine no longer exists, although the record does not say when it has ended.
	isGone bool
}

// isLoss reports whether nothing can bring the entries back.
func (a absence) isLoss() bool { return a.isGone || !a.Until.IsZero() }

func (a *absence) addStream(s clusterdir.AuditStream) {
	if !s.Head.IsZero() {
		a.Add(s.Head)
	}
	a.BeginAfter(s.Seen)
}

// absencesIn compares the recorded streams with those of the nodes.
func absencesIn(dir clusterdir.Directory, record clusterdir.Record, v clusterdir.View) []absence {
	var all []absence
	for i, answer := range clusterdir.Statuses(v.Nodes) {
		if a, isAbsent := auditfetch.AbsenceOf(answer); isAbsent {
			a.Node = v.Nodes[i].Name
			all = append(all, absence{Absence: a, host: v.Nodes[i].Host()})
		}
	}
	for _, s := range record.Audit {
		if s.End.How == clusterdir.AuditSaved || isHeld(v, s) {
			continue
		}
		ended := endOf(record, s)
		isOfMachine := func(a absence) bool { return a.Until.Equal(ended) && (a.host == s.Host || a.Node == s.Node()) }
		i := slices.IndexFunc(all, isOfMachine)
		if i < 0 {
			i = len(all)
			all = append(all, absenceWithoutNode(dir, v, s, ended))
		}
		all[i].addStream(s)
	}
	return all
}

// absenceWithoutNode describes the machine of a stream that no node of the view can have.
func absenceWithoutNode(dir clusterdir.Directory, v clusterdir.View, s clusterdir.AuditStream, ended time.Time) absence {
	a := absence{Absence: auditfetch.Absence{Node: s.Node(), Until: ended}, host: s.Host}
	switch {
	case !ended.IsZero():
		a.Reason = "was lost before it had handed out its audit log"
	case dir.IsCopy():
		a.Reason = "is a node of the original, which a copy does not ask"
	case v.Serves(), keepsAudit(v.NodeAt(s.Host)): // A cluster that serves names all its members.
		a.Reason = "is gone, and nothing shows that it has handed out its audit log"
		a.isGone = true
	default:
		a.Reason = "cannot be asked (its machine is not running)"
	}
	return a
}

// endOf returns when a stream's machine was known to be gone, or zero. The end of a later stream at its host shows that too.
func endOf(record clusterdir.Record, s clusterdir.AuditStream) time.Time {
	if s.HasEnded() {
		return s.End.Time
	}
	var ends []time.Time
	for _, later := range record.Audit[slices.Index(record.Audit, s)+1:] {
		if later.Host == s.Host && later.End.Time.After(s.Head.Last) && later.End.Time.After(s.Seen) {
			ends = append(ends, later.End.Time)
		}
	}
	if record.Teardown.Finished {
		ends = append(ends, record.Teardown.Time)
	}
	if len(ends) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(ends, time.Time.Compare)
}

func keepsAudit(n clusterdir.Node) bool { return n.Answers() && n.Status.Audit != nil && !n.IsLocked() }

func isHeld(v clusterdir.View, s clusterdir.AuditStream) bool {
	return slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return holds(n, s) })
}

// holds reports whether a node has the disk of a stream. A reset gives a standby another id, and keeps its audit log.
func holds(n clusterdir.Node, s clusterdir.AuditStream) bool {
	switch {
	case !keepsAudit(n):
		return false
	case s.Head.IsZero():
		return n.Status.NodeID == s.Standby.NodeID || !s.HasEnded() && n.Host() == s.Host
	}
	return slices.ContainsFunc(n.Status.Audit.Heads, s.Head.IsOfSameStream)
}
