package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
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
	Checked bool `json:"checked"`
	// Unlisted means that a store has failed, so that they could not.
	Unlisted bool               `json:"unlisted,omitempty"`
	Missing  []audittrail.Gap   `json:"missing,omitempty"`
	Damaged  []audittrail.Piece `json:"damaged,omitempty"`
	// LostOn names the nodes that have deleted entries without a copy.
	LostOn []string `json:"lost_on,omitempty"`
	// Lost are the machines that have gone without handing out their last entries.
	Lost []auditfetch.Absence `json:"lost,omitempty"`
	// Unasked names the nodes that cannot hand out their latest entries now.
	Unasked []string          `json:"unasked,omitempty"`
	Tasks   []clusterdir.Task `json:"-"`
}

type auditAssessor struct {
	AuditState
	run     *clusterdir.Run
	view    clusterdir.View
	keepers []clusterdir.Node
	streams clusterdir.AuditStreams
	since   time.Time
	family  *lineage.Family

	absences   []absence
	attributed []audittrail.Piece             // the heads that the record and the nodes name
	outboxes   map[string][]audittrail.Listed // by node
	accepted   clusterdir.AuditLosses
	news       newLosses
	// knowsRetirements is false if a store that may have a final piece cannot be listed.
	knowsRetirements bool
}

// AssessAudit changes nothing, and needs no private key.
func AssessAudit(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (AuditState, error) {
	a, err := assessAudit(ctx, r, v)
	return a.AuditState, err
}

// assessAudit returns what it has found also with an error.
func assessAudit(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (*auditAssessor, error) {
	a := &auditAssessor{run: r, view: v, keepers: v.Select(keepsAudit), outboxes: map[string][]audittrail.Listed{}}
	record, err := r.Dir.Record()
	if err != nil {
		return a, err
	}
	retired, unlisted := retirements(ctx, r, record, v)
	a.news.retired = retired
	a.knowsRetirements = unlisted == nil
	record.Audit = record.Audit.With(retired...)
	a.family = record.FamilyIn(v)
	a.accepted = record.AuditLosses
	a.streams = slices.DeleteFunc(slices.Clone(record.Audit), func(s clusterdir.AuditStream) bool { return s.Former })
	a.Kept = len(a.keepers) > 0 || len(a.streams) > 0
	if !a.Kept {
		return a, nil
	}
	a.absences = absencesIn(r.Dir, record, v)
	for _, s := range record.Audit {
		a.attributed = append(a.attributed, s.Head)
	}
	for _, n := range a.keepers {
		a.attributed = append(a.attributed, n.Status.Audit.Heads...)
	}
	period := auditfetch.Recent
	if keep := auditRetention(ctx, r); keep > 0 {
		period = min(period, keep)
	}
	a.since = time.Now().Add(-period)
	a.Place = r.Dir.Path(CopiesDir)
	a.checkNodes()
	var chains audittrail.Chains
	err = a.checkPieces(ctx, &chains)
	a.checkAbsences(chains.Heads())
	return a, err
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
		a.checkOverflow(n)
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
func (a *auditAssessor) checkPieces(ctx context.Context, chains *audittrail.Chains) error {
	if a.run.Dir.CheckBackups() != nil { // The assessment of the backups asks to mount the share.
		a.Unlisted = true
		return nil
	}
	local, err := auditfetch.ListSince(ctx, localAudit(a.run), a.since)
	if err != nil {
		a.Unlisted = true
		return err
	}
	local = a.withoutCopies(local)
	a.checkFiles(ctx, local)
	stored, hasStore, unreached := a.listStores(ctx)
	for _, l := range slices.Concat(local, stored) {
		chains.Add(l.Piece)
	}
	// Other people are not meant to reach the stores.
	if _, role := a.run.Access.Person(); unreached != nil && role.Includes(operator.Fetcher) {
		a.Unlisted = true
		a.ask(fmt.Sprintf("The audit log cannot be checked or searched: %s.", hints.Line(unreached)), "imagebuild help audit-copies")
	}
	// A fresh clone cannot know what other computers have.
	nodesUpload := slices.ContainsFunc(a.keepers, func(n clusterdir.Node) bool { return len(n.Status.Audit.Stores) > 0 })
	isTheCopy := !nodesUpload && (len(local) > 0 || a.hasSavedHere())
	a.Checked = unreached == nil && (hasStore || isTheCopy)
	if a.Checked {
		a.expectHeads(chains)
		a.Missing = slices.DeleteFunc(chains.Missing(a.since, time.Time{}), a.isWaiting)
	}
	a.askForMissing(ctx)
	a.askForDamaged(ctx, stored)
	return ctx.Err()
}

// listStores returns the pieces in the object stores. The error says why it has left a store out.
func (a *auditAssessor) listStores(ctx context.Context) (pieces []audittrail.Listed, hasStore bool, _ error) {
	var stores auditfetch.Sources
	errs := []error{addAuditStores(ctx, a.run, a.view, &stores)}
	for _, store := range stores.All {
		listed, err := a.list(ctx, store)
		pieces = append(pieces, listed...)
		errs = append(errs, err)
	}
	hasStore = len(stores.All) > 0
	if hasStore && len(a.keepers) == 0 {
		a.Place = stores.All[0].Name()
	}
	return pieces, hasStore, errors.Join(errs...)
}

func (a *auditAssessor) list(ctx context.Context, store auditfetch.Source) ([]audittrail.Listed, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*listTime)
	defer cancel()
	pieces, err := auditfetch.ListSince(ctx, store, a.since)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", store.Name(), err)
	}
	return a.withoutCopies(pieces), nil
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

// expectHeads leaves out a head that only its node may have, or only the computer of a daily job. The head of a lost
// machine is a part of that loss.
func (a *auditAssessor) expectHeads(chains *audittrail.Chains) {
	for _, s := range a.streams {
		isLost := slices.ContainsFunc(a.absences, func(m absence) bool { return m.isLoss() && slices.Contains(m.Streams, s.Head.Stream) })
		if s.End.How == clusterdir.AuditSaved || (!isLost && time.Since(s.Head.Last) > maxUncopied) {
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

func (a *auditAssessor) askForMissing(ctx context.Context) {
	var repairable, lost []audittrail.Gap
	for _, gap := range a.Missing {
		switch {
		case a.isAccepted(gap):
		case a.mayBeRepaired(ctx, gap):
			repairable = append(repairable, gap)
		default:
			lost = append(lost, gap)
		}
	}
	if len(repairable) > 0 {
		if advice := a.adviceOfSaver(repairable); advice != "" {
			a.ask(describeGaps(repairable) + " " + advice)
		} else {
			a.ask(describeGaps(repairable)+" Fetch what the nodes still have.", a.run.Dir.Command("snapshot fetch"))
		}
	}
	if len(lost) > 0 {
		a.news.noted.Gaps = append(a.news.noted.Gaps, lost...)
		a.askToAccept(describeGaps(lost), cmp.Or(a.adviceOfSaver(lost), a.adviceOfCopies()))
	}
}

func describeGaps(gaps []audittrail.Gap) string {
	if len(gaps) == 1 {
		return fmt.Sprintf("The audit log has a GAP: %s.", gaps[0])
	}
	return fmt.Sprintf("The audit log has %d GAPS. In the latest, %s.", len(gaps), gaps[len(gaps)-1])
}

// adviceOfSaver concerns the latest gap. It is empty unless a person has saved its stream.
func (a *auditAssessor) adviceOfSaver(gaps []audittrail.Gap) string {
	saver := a.saverOf(gaps[len(gaps)-1])
	if saver == "" {
		return ""
	}
	return fmt.Sprintf("%s has saved that machine's entries in %s, so copy them from that computer.", saver, a.run.Dir.Path(CopiesDir))
}

func (a *auditAssessor) adviceOfCopies() string {
	return "No node or store has those entries, so look in other copies of " + a.run.Dir.Path(CopiesDir) + "."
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
}

func (a *auditAssessor) askForDamaged(ctx context.Context, stored []audittrail.Listed) {
	var repairable, lost []audittrail.Piece
	for _, piece := range a.Damaged {
		gap := audittrail.GapOf(piece)
		isStored := slices.ContainsFunc(stored, func(l audittrail.Listed) bool { return l.Piece == piece })
		switch {
		case a.isAccepted(gap):
		case isStored || !a.Checked || a.mayBeRepaired(ctx, gap):
			repairable = append(repairable, piece)
		default:
			lost = append(lost, piece)
			a.news.noted.Gaps = append(a.news.noted.Gaps, gap)
		}
	}
	describe := func(pieces []audittrail.Piece) string {
		return fmt.Sprintf("%s contains %s of the audit log, such as %s.",
			a.run.Dir.Path(CopiesDir), page.Plural(len(pieces), "DAMAGED piece", "DAMAGED pieces"), pieces[0].Name())
	}
	if len(repairable) > 0 {
		a.ask(describe(repairable)+" A fetch replaces what a node or a store still has.", a.run.Dir.Command("snapshot fetch"))
	}
	if len(lost) > 0 {
		a.askToAccept(describe(lost), a.adviceOfCopies())
	}
}
