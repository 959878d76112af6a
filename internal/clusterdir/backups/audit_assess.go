package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// maxChecked is how much of the newest pieces on this computer an assessment reads.
const maxChecked = 256 << 20

// AuditState describes the copies of the audit log within [auditfetch.Recent].
type AuditState struct {
	// Kept means that a node, or the directory, knows of pieces.
	Kept bool `json:"kept"`
	// Place is where the entries go: an object store, or [CopiesDir].
	Place string `json:"place,omitempty"`
	// OnlyOnNodesSince is the time of the oldest entry that exists only on its node.
	OnlyOnNodesSince time.Time `json:"only_on_nodes_since,omitzero"`
	// Checked means that this person could look for missing pieces.
	Checked bool               `json:"checked"`
	Missing []audittrail.Gap   `json:"missing,omitempty"`
	Damaged []audittrail.Piece `json:"damaged,omitempty"`
	// LostOn names the nodes that have deleted entries without a copy.
	LostOn []string          `json:"lost_on,omitempty"`
	Tasks  []clusterdir.Task `json:"-"`
}

type auditAssessor struct {
	AuditState
	run     *clusterdir.Run
	view    clusterdir.View
	keepers []clusterdir.Node
	streams clusterdir.AuditStreams
	since   time.Time
	family  *lineage.Family
}

// AssessAudit changes nothing, and needs no private key.
func AssessAudit(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (AuditState, error) {
	record, err := r.Dir.Record()
	if err != nil {
		return AuditState{}, err
	}
	a := &auditAssessor{run: r, view: v, family: record.FamilyIn(v)}
	a.streams = slices.DeleteFunc(record.Audit, func(s clusterdir.AuditStream) bool { return s.Former })
	a.keepers = v.Select(func(n clusterdir.Node) bool { return n.Answers() && n.Status.Audit != nil && !n.IsLocked() })
	a.Kept = len(a.keepers) > 0 || len(a.streams) > 0
	if !a.Kept {
		return a.AuditState, nil
	}
	period := auditfetch.Recent
	if keep := auditRetention(ctx, r); keep > 0 {
		period = min(period, keep)
	}
	a.since = time.Now().Add(-period)
	a.Place = r.Dir.Path(CopiesDir)
	a.checkNodes()
	err = a.checkPieces(ctx)
	return a.AuditState, err
}

func (a *auditAssessor) ask(text string, commands ...string) {
	a.Tasks = append(a.Tasks, clusterdir.Task{Text: text, Commands: commands})
}

func (a *auditAssessor) checkNodes() {
	var unfetched []clusterdir.Node
	for _, n := range a.keepers {
		audit := n.Status.Audit
		logs := func(unit string) string { return a.run.Dir.Command("node logs", "--node", n.Name, unit) }
		if len(audit.Stores) > 0 {
			a.Place = audit.Stores[0].Name
		}
		if isOldest(audit.OnlyHereSince, a.OnlyOnNodesSince) {
			a.OnlyOnNodesSince = audit.OnlyHereSince
		}
		if audit.LostAt.After(a.since) {
			a.LostOn = append(a.LostOn, n.Name)
			a.ask(fmt.Sprintf("%s has LOST audit entries on %s, because its audit partition was full. Copy the entries more often, or "+
				"give the nodes larger disks.", n.Name, audit.LostAt.UTC().Format(time.DateOnly)), "imagebuild help audit-copies")
		}
		switch {
		case audit.Error != "":
			a.ask(fmt.Sprintf("%s cannot seal its audit entries: %s.", n.Name, audit.Error), logs("hostcheck-audit"))
		case audit.IsStale(n.Status.Time):
			a.ask(n.Name+" has stopped sealing its audit entries.", logs("hostcheck-audit"))
		case !audit.IsOverdue(n.Status.Time):
		case len(audit.Stores) > 0:
			a.ask(fmt.Sprintf("%s has not uploaded its audit entries for %s. Fetch them until its store works again.",
				n.Name, inWords(n.Status.Time.Sub(audit.OnlyHereSince))), logs("hostcheck-upload"), a.run.Dir.Command("snapshot fetch"))
		default:
			unfetched = append(unfetched, n)
		}
	}
	if len(unfetched) > 0 {
		a.ask(fmt.Sprintf("Audit entries since %s exist only on %s. Fetch them daily, or add an object store.",
			a.OnlyOnNodesSince.UTC().Format(time.DateOnly), clusterdir.List(unfetched)), a.run.Dir.Command("snapshot fetch"))
	}
}

func isOldest(t, known time.Time) bool { return !t.IsZero() && (known.IsZero() || t.Before(known)) }

// checkPieces looks for pieces that neither the object stores nor this computer have.
func (a *auditAssessor) checkPieces(ctx context.Context) error {
	var chains audittrail.Chains
	local, err := auditfetch.ListSince(ctx, localAudit(a.run), a.since)
	if err != nil {
		return err
	}
	local = a.withoutCopies(local)
	for _, l := range local {
		chains.Add(l.Piece)
	}
	a.checkFiles(ctx, local)
	var stored auditfetch.Sources
	unreached := addAuditStores(ctx, a.run, a.view, &stored)
	for _, store := range stored.All {
		unreached = errors.Join(unreached, a.addPieces(ctx, store, &chains))
	}
	hasStore := len(stored.All) > 0
	if hasStore && len(a.keepers) == 0 {
		a.Place = stored.All[0].Name()
	}
	// The assessment of the backups reports a store that fails. A fresh clone cannot know what other computers have.
	nodesUpload := slices.ContainsFunc(a.keepers, func(n clusterdir.Node) bool { return len(n.Status.Audit.Stores) > 0 })
	isTheCopy := !nodesUpload && (len(local) > 0 || a.hasSavedHere())
	a.Checked = unreached == nil && (hasStore || isTheCopy)
	if !a.Checked {
		return ctx.Err()
	}
	a.expectHeads(&chains)
	a.Missing = slices.DeleteFunc(chains.Missing(a.since, time.Time{}), a.isWaiting)
	a.askForMissing()
	return ctx.Err()
}

func (a *auditAssessor) addPieces(ctx context.Context, store auditfetch.Source, chains *audittrail.Chains) error {
	ctx, cancel := context.WithTimeout(ctx, 3*listTime)
	defer cancel()
	pieces, err := auditfetch.ListSince(ctx, store, a.since)
	for _, l := range a.withoutCopies(pieces) {
		chains.Add(l.Piece)
	}
	return err
}

// withoutCopies drops the pieces of other clusters that were restored from the same backups.
func (a *auditAssessor) withoutCopies(pieces []audittrail.Listed) []audittrail.Listed {
	known := map[string]bool{}
	for _, s := range a.streams {
		known[s.Head.Stream] = true
	}
	for _, n := range a.keepers {
		for _, head := range n.Status.Audit.Heads {
			known[head.Stream] = true
		}
	}
	return slices.DeleteFunc(pieces, func(l audittrail.Listed) bool { return !known[l.Piece.Stream] && a.family.Excludes(l.Piece.Lineage) })
}

func (a *auditAssessor) hasSavedHere() bool {
	person, _ := a.run.Access.Person()
	return slices.ContainsFunc(a.streams, func(s clusterdir.AuditStream) bool { return s.End.InFolder && s.End.By == person })
}

// expectHeads leaves out a head that only its node may have, or only the computer of a daily job.
func (a *auditAssessor) expectHeads(chains *audittrail.Chains) {
	for _, s := range a.streams {
		if s.End.How == clusterdir.AuditSaved || (!s.HasEnded() && time.Since(s.Head.Last) > maxUncopied) {
			chains.Expect(s.Head)
		}
	}
	for _, n := range a.keepers {
		for _, head := range n.Status.Audit.Heads {
			if n.Status.Audit.CompleteStore() != "" || time.Since(head.Last) > maxUncopied {
				chains.Expect(head)
			}
		}
	}
}

// isWaiting reports whether a gap is among the pieces that a node has yet to hand out, which has its own task.
func (a *auditAssessor) isWaiting(gap audittrail.Gap) bool {
	isOfStream := func(head audittrail.Piece) bool { return head.Stream == gap.Stream }
	return slices.ContainsFunc(a.keepers, func(n clusterdir.Node) bool {
		since := n.Status.Audit.OnlyHereSince.Truncate(time.Second)
		return slices.ContainsFunc(n.Status.Audit.Heads, isOfStream) && !since.IsZero() && !gap.LastTime.Before(since)
	})
}

func (a *auditAssessor) askForMissing() {
	if len(a.Missing) == 0 {
		return
	}
	gap := a.Missing[len(a.Missing)-1]
	text := fmt.Sprintf("The audit log has a GAP: %s.", gap)
	if len(a.Missing) > 1 {
		text = fmt.Sprintf("The audit log has %d GAPS. In the latest, %s.", len(a.Missing), gap)
	}
	for _, s := range a.streams {
		if s.Head.Stream == gap.Stream && s.End.InFolder {
			a.ask(fmt.Sprintf("%s %s has saved that machine's entries in %s, so copy them from that computer.", text, s.End.By, a.run.Dir.Path(CopiesDir)))
			return
		}
	}
	a.ask(text+" Fetch what the nodes still have, and otherwise look in other copies of "+a.run.Dir.Path(CopiesDir)+".",
		a.run.Dir.Command("snapshot fetch"))
}

// checkFiles compares the newest files on this computer with their names.
func (a *auditAssessor) checkFiles(ctx context.Context, local []audittrail.Listed) {
	var read int64
	for _, l := range slices.Backward(local) {
		if read > maxChecked || l.Piece.Last.Before(a.since) || ctx.Err() != nil {
			break
		}
		read += l.Bytes
		if _, err := localAudit(a.run).Get(ctx, l.Piece); errors.Is(err, audittrail.ErrDamaged) {
			a.Damaged = append(a.Damaged, l.Piece)
		}
	}
	if len(a.Damaged) > 0 {
		a.ask(fmt.Sprintf("%s contains %s of the audit log, such as %s. A fetch replaces what a node or a store still has.",
			a.run.Dir.Path(CopiesDir), page.Plural(len(a.Damaged), "DAMAGED piece", "DAMAGED pieces"), a.Damaged[0].Name()),
			a.run.Dir.Command("snapshot fetch"))
	}
}
