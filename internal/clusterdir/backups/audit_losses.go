package backups

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// This file handles the losses that nobody can repair. Each is a task until up has reported it and noted it in the record.

// newLosses are those that the record lacks.
type newLosses struct {
	sentences []string
	noted     clusterdir.AuditLosses
	goneHosts []string
	retired   []clusterdir.AuditStream // see retirements
}

// askToAccept reports a new loss. advice is what a person may want to do first.
func (a *auditAssessor) askToAccept(loss, advice string) {
	a.news.sentences = append(a.news.sentences, loss)
	a.ask(fmt.Sprintf("%s %s An admin accepts the loss with up.", loss, advice), a.run.Dir.Command("up"))
}

func (a *auditAssessor) checkOverflow(n clusterdir.Node) {
	overflow := clusterdir.AuditOverflow{Node: n.Name, Time: n.Status.Audit.LostAt.UTC()}
	if !overflow.Time.After(a.since) {
		return
	}
	a.LostOn = append(a.LostOn, n.Name)
	if slices.ContainsFunc(a.accepted.Overflows, overflow.Equal) {
		return
	}
	a.news.noted.Overflows = append(a.news.noted.Overflows, overflow)
	a.askToAccept(fmt.Sprintf("%s has LOST audit entries on %s, because its audit partition was full.", n.Name, overflow.Time.Format(time.DateOnly)),
		"Copy the entries more often, or give the nodes larger disks.")
}

// checkAbsences asks for nothing while a node may come back, because the check of the nodes does.
func (a *auditAssessor) checkAbsences(heads []audittrail.Piece) {
	for _, machine := range a.absences {
		machine.isGone = machine.isGone && a.knowsRetirements
		narrowed := machine.Narrowed(heads, a.attributed, a.run.Names.Name)
		if a.Checked {
			narrowed.After = a.endOfCopies(narrowed, heads)
		}
		switch {
		case !machine.isLoss():
			a.Unasked = append(a.Unasked, narrowed.Node)
		case narrowed.Overlaps(a.since, time.Time{}):
			a.Lost = append(a.Lost, narrowed)
		}
		if machine.isGone {
			a.news.goneHosts = append(a.news.goneHosts, machine.host)
			a.askToAccept(fmt.Sprintf("%s is gone, so its audit %s may be LOST.", narrowed.Node, narrowed.Entries()),
				"If somebody else has replaced it, pull the directory.")
		}
	}
}

// endOfCopies returns the beginning of a machine's loss, which is earlier if nobody has fetched its recorded pieces.
func (a *auditAssessor) endOfCopies(machine auditfetch.Absence, copies []audittrail.Piece) time.Time {
	end := machine.After
	for _, recorded := range a.attributed {
		var copied audittrail.Piece
		if i := slices.IndexFunc(copies, recorded.IsOfSameStream); i >= 0 {
			copied = copies[i]
		}
		wasListed := recorded.Last.After(a.since)
		lacksCopy := slices.Contains(machine.Streams, recorded.Stream) && wasListed && copied.Number < recorded.Number
		lossBegins := copied.Last
		if recorded.Number == 1 {
			lossBegins = recorded.First
		}
		if lacksCopy && lossBegins.Before(end) {
			end = lossBegins
		}
	}
	return end
}

// mayBeRepaired reports whether a node or a colleague may still have a piece of a gap.
func (a *auditAssessor) mayBeRepaired(ctx context.Context, gap audittrail.Gap) bool {
	mayComeBack := func(machine absence) bool {
		return !machine.isLoss() && (slices.Contains(machine.Streams, gap.Stream) || machine.Node == a.run.Names.Name(gap.Node))
	}
	person, _ := a.run.Access.Person()
	saver := a.saverOf(gap)
	if slices.ContainsFunc(a.absences, mayComeBack) || saver != "" && saver != person {
		return true
	}
	isOfStream := func(head audittrail.Piece) bool { return head.Stream == gap.Stream }
	for _, n := range a.keepers {
		if slices.ContainsFunc(n.Status.Audit.Heads, isOfStream) {
			outbox, err := a.outboxOf(ctx, n)
			return err != nil || slices.ContainsFunc(outbox, func(l audittrail.Listed) bool { return gap.Contains(l.Piece) })
		}
	}
	return false
}

func (a *auditAssessor) outboxOf(ctx context.Context, n clusterdir.Node) ([]audittrail.Listed, error) {
	if pieces, isListed := a.outboxes[n.Name]; isListed {
		return pieces, nil
	}
	pieces, err := auditfetch.ListSince(ctx, auditfetch.Remote{Node: n.Node}, a.since)
	if err == nil {
		a.outboxes[n.Name] = pieces
	}
	return pieces, err
}

// saverOf returns the person on whose computer a destroyed machine's last pieces were saved, or "".
func (a *auditAssessor) saverOf(gap audittrail.Gap) string {
	for _, s := range a.streams {
		if s.Head.Stream == gap.Stream && s.End.InFolder {
			return s.End.By
		}
	}
	return ""
}

// isAccepted also knows a gap whose beginning has left the period, so that it seems to begin with its stream.
func (a *auditAssessor) isAccepted(gap audittrail.Gap) bool {
	return slices.ContainsFunc(a.accepted.Gaps, func(known audittrail.Gap) bool {
		coversBeginning := known.From <= gap.From || known.After.Before(a.since)
		return known.Stream == gap.Stream && coversBeginning && known.From <= gap.To && gap.To <= known.To
	})
}

// AcceptAuditLosses reports each new loss that nobody can repair, and notes it in the record, together with the
// machines that have retired. Without either, it writes nothing.
func AcceptAuditLosses(ctx context.Context, r *clusterdir.Run, v clusterdir.View) error {
	if !slices.ContainsFunc(v.Nodes, keepsAudit) {
		return nil
	}
	a, _ := assessAudit(ctx, r, v) // What cannot be checked is no loss, and status reports it.
	hasNews := len(a.news.sentences) > 0 || len(a.news.retired) > 0
	if !hasNews || ctx.Err() != nil {
		return ctx.Err()
	}
	for _, loss := range a.news.sentences {
		r.Say("warning: " + loss + " Searches of that time will say so.")
	}
	end := auditRecord{r}.end(clusterdir.AuditLost)
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) {
		record.AuditLosses = record.AuditLosses.With(a.news.noted)
		record.Audit = record.Audit.With(a.news.retired...)
		record.Audit = record.Audit.WithEnd(end, func(s clusterdir.AuditStream) bool {
			return slices.Contains(a.news.goneHosts, s.Host) && !isHeld(v, s) && endOf(*record, s).IsZero()
		})
	})
}
