package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
)

// Gap is something that a restore needs, and for which there is no fresh evidence.
type Gap struct {
	Kind   string `json:"kind"`
	Reason string `json:"reason"` // a short clause
}

// The kinds of gaps that [Assess] and [Prepare] find.
const (
	StoreGap     = "store"
	KeyFileGap   = "key_file"
	DirectoryGap = "directory"
	ImageGap     = "image"
	BackupGap    = "backup"
	BackupKeyGap = "backup_key"
	SharesGap    = "shares"
	SealGap      = "seal"
	RehearsalGap = "rehearsal"
)

// Assessment says which backup a restore would take, and whether it is recent enough. [Prepare] tries that restore.
type Assessment struct {
	// State also has the tasks that close the gaps, except those of the present key holders.
	State
	Copy *Copy // nil: there is none
	Gaps []Gap
	// Latest is the newest backup of the cluster, or of one that was restored from it. Nobody has checked it. It may be nil.
	Latest *Copy
}

// assessor draws the conclusions from a search, for status and for up.
type assessor struct {
	*search
	Assessment
	due overdue // the steps that close the gaps
}

// Assess looks at the backups themselves, and never counts the nodes' memory of a copy. The view may be empty.
func Assess(ctx context.Context, r *clusterdir.Run, v clusterdir.View, proofs *shares.State) (Assessment, error) {
	state, err := observe(r, v)
	if err != nil {
		return Assessment{}, err
	}
	a := assess(searchCopies(ctx, r, v, state), proofs)
	a.checkVersions(ctx)
	return a.Assessment, ctx.Err()
}

func assess(s *search, proofs *shares.State) *assessor {
	a := &assessor{search: s}
	a.Copy = s.newest
	a.Latest = s.newestOfSuccessors()
	a.checkSchedule()
	a.checkRecordedLineage()
	a.checkCopy()
	a.checkSharedFolder()
	a.checkPlace()
	a.checkRejected()
	a.checkSeal()
	if a.Copy != nil {
		a.checkRead()
		a.checkVanishedHere()
		a.checkUnsealing(proofs)
		a.checkNextBackup()
	}
	return a
}

func (a *assessor) lacks(kind, reason string) { a.Gaps = append(a.Gaps, Gap{kind, reason}) }

// ask adds a task while the cluster serves. Otherwise no backup can be taken, and the cluster has to come back first.
func (a *assessor) ask(text string, commands ...string) {
	if a.view.Serves() {
		a.Tasks = append(a.Tasks, clusterdir.Task{Text: text, Commands: commands})
	}
}

func (a *assessor) askForBackup(why string) {
	a.due.backup = true
	a.due.copy = true
	a.ask(why+" An admin must take a new backup.", a.run.Dir.Command("up"))
}

// checkSchedule completes the nodes' memory, which is lost with a machine.
func (a *assessor) checkSchedule() {
	known := a.state
	known.learn(a.local.With(a.stored))
	a.State = known.summary()
	if a.view.Serves() {
		a.Tasks = known.tasks(a.run.Dir)
	}
	if known.rehearsed.Failed {
		a.lacks(RehearsalGap, "the last restore test has failed")
		a.due = overdue{backup: canRehearse, copy: canRehearse, rehearsal: canRehearse}
	}

	agentAnswers := func(n clusterdir.Node) bool { return n.Serves() && !n.Status.IsMissing(operator.AgentPart) }
	if a.state.settings == nil && slices.ContainsFunc(a.view.Nodes, agentAnswers) {
		a.lacks(BackupGap, "the nodes take no backups")
		a.ask("The nodes take no backups. An admin must apply a node.hcl with a snapshot block: see imagebuild help backups", a.run.Dir.Command("up"))
	}
}

func (a *assessor) isRecent(taken time.Time) bool {
	return time.Since(taken).Abs() <= a.interval()+maxUncopied
}

func (a *assessor) checkCopy() {
	switch {
	case a.Copy != nil && a.isRecent(a.Copy.Taken), a.Copy == nil && a.rejected != nil:
		return
	case a.dependsOnUnmounted():
		a.lacks(StoreGap, "the shared folder is not mounted")
		a.due.copy = true // That step fails, and says why.
		return
	case a.unlisted != nil:
		a.lacks(BackupGap, "the backups cannot be listed from here ("+inOneLine(a.unlisted)+")")
	case a.Copy != nil:
		a.lacks(BackupGap, "no recent backup was found away from the nodes")
	default:
		a.lacks(BackupGap, "no backup was found away from the nodes")
	}
	a.due.copy = true

	dir := a.run.Dir
	switch {
	case a.state.settings == nil, a.unopened != nil: // checkPlace has the remedy for a store.
	case a.hasStore() && a.unlisted == nil:
		a.askForBackup("The object store contains no recent backup.")
	case !a.run.IsAdmin():
		a.ask("You cannot see a recent backup, and only an admin can fetch one. Have an admin run this command and then status, or copy their folder "+
			CopiesDir+" to "+dir.Path(CopiesDir)+". With an object store and a current image, everybody can see the backups.", dir.Command("up"))
	case a.isRecent(a.state.taken.At) && !a.hasStore():
		a.ask(dir.Path(CopiesDir)+" contains no recent backup, and those on the nodes would be lost with them. An admin must copy one. "+
			"Then run `"+dir.Command("snapshot fetch")+"` daily, or add an object store.", dir.Command("up"))
	default:
		a.askForBackup("No recent backup was found away from the nodes.")
	}
}

// checkRejected also counts if an earlier archive is usable, because a restore chooses the newest one.
func (a *assessor) checkRejected() {
	switch {
	case errors.Is(a.rejected, snapshot.ErrOtherKey):
		a.lacks(BackupKeyGap, clusterdir.BackupKey+" does not open the newest backup")
		a.askForBackup(fmt.Sprintf("%v. If %s is outdated, get the latest version from version control.", hints.Render(a.rejected), a.run.Dir.Path(clusterdir.BackupKey)))
	case errors.Is(a.rejected, snapshot.ErrVanished):
		a.lacks(BackupGap, "the newest backup has vanished")
		a.askForBackup("Find out who has deleted a backup: " + hints.Render(a.rejected) + ".")
	case a.rejected != nil:
		a.lacks(BackupGap, "the newest backup is damaged or unreadable")
		a.askForBackup(hints.Render(a.rejected) + ".")
	}
}

// checkSeal outweighs any rehearsal, which may be from before the loss of the key. The nodes' findings name the remedy.
func (a *assessor) checkSeal() {
	for _, n := range a.view.Select(clusterdir.Node.Answers) {
		if seal := n.Status.Seal; seal.Fails() {
			a.lacks(SealGap, "the seal "+seal.Type+" cannot use its key "+seal.Key)
			return
		}
	}
}

func (a *assessor) checkUnsealing(proofs *shares.State) {
	seal := a.Copy.manifest.Content.Seal
	hasPassedRehearsal := !a.StayedSealed && time.Since(a.Rehearsed).Abs() <= maxUnrehearsed
	switch {
	case !describesSeal(a.run, seal):
		if a.isApplied {
			a.askForBackup("The newest backup is from before the change of the seal.")
		}
	case seal == "shamir":
		a.checkShares(proofs)
	case a.precedesPresentSealKeys(proofs):
		a.lacks(SealGap, "the seal's key or the recovery keys have changed since the backup")
		a.askForBackup("The newest backup may require an earlier key of the seal, or earlier recovery keys.")
	case !hasPassedRehearsal: // A server that is unsealed does not need the key.
		a.lacks(SealGap, "no recent restore test shows that the seal "+seal+" decrypts the backups")
	}
}

// precedesPresentSealKeys compares the stored recovery key, which a server encrypts anew for another key of its seal.
func (a *assessor) precedesPresentSealKeys(proofs *shares.State) bool {
	bothAreKnown := proofs.Required.Digest != "" && a.Copy.required.Digest != ""
	return bothAreKnown && !a.view.Tear().Exists() && a.precedesPresentShares(proofs)
}

// checkShares asks for a backup even with enough shares, because a restore would undo the rekey.
func (a *assessor) checkShares(proofs *shares.State) {
	if a.Copy.required.Digest != "" && !proofs.Evidence(a.Copy.required).Current && a.precedesPresentShares(proofs) {
		a.askForBackup("The newest backup requires the key shares of " + keyshares.Origin(a.Copy.required.Rekey) + ", which have been replaced.")
	}
}

// precedesPresentShares reports whether a new backup would require other shares than the copy.
func (a *assessor) precedesPresentShares(proofs *shares.State) bool {
	if present := proofs.Required; present.Digest != "" {
		return present.Digest != a.Copy.required.Digest
	}
	return a.Copy.Taken.Before(proofs.Evidence(raftdata.Keys{}).Oldest) // No node has named its shares.
}

// checkNextBackup finds what is no gap on this computer, but is one for other people.
func (a *assessor) checkNextBackup() {
	if !a.isApplied || a.block == nil || a.due != (overdue{}) {
		return
	}
	isLeftOut := func(recipient string) bool { return !a.Copy.manifest.IsEncryptedTo(recipient) }
	storeWorks := a.hasStore() && a.unlisted == nil && !a.state.settings.Failing
	storeIsCurrent := len(a.stored) > 0 && a.isRecent(a.stored[0].Taken)
	switch {
	case slices.ContainsFunc(a.block.Recipients, isLeftOut):
		a.askForBackup("The newest backup is not encrypted to all present recipients.")
	case storeWorks && !storeIsCurrent:
		a.askForBackup("The object store contains no recent backup.")
	}
}
