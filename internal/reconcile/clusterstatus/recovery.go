package clusterstatus

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
)

// Recovery says whether the cluster could be restored if all its machines and this computer were lost.
type Recovery struct {
	// Proven means that the preparation of a restore has succeeded in a fresh clone.
	Proven bool `json:"proven"`
	// Backup is the newest usable backup away from the nodes, or nil.
	Backup *backups.Copy `json:"backup,omitempty"`
	// Holders have recently proven a share that it requires.
	Holders []string      `json:"holders,omitempty"`
	Image   string        `json:"image,omitempty"` // the version of the image that is kept for a restore
	Gaps    []backups.Gap `json:"gaps"`
	// Untried names what this person and this computer could not try.
	Untried []string `json:"untried,omitempty"`
}

// The kinds of gaps, beside those of package backups.
const (
	recoveryKeyGap = "recovery_key"
	gitGap         = "git"
)

// trial is the preparation of a restore in one copy of the directory.
type trial struct {
	found    backups.Assessment
	prepared backups.Preparation
}

func tryRestore(ctx context.Context, r *clusterdir.Run, v clusterdir.View, proofs *shares.State) (trial, error) {
	stranger := r.With(r.Options)
	stranger.AsStranger = true
	found, err := backups.Assess(ctx, stranger, v, proofs)
	return trial{found, backups.Prepare(ctx, stranger, v, found.Copy, proofs)}, err
}

func (t trial) gaps() []backups.Gap { return slices.Concat(t.prepared.Gaps, t.found.Gaps) }

// openedClone is a fresh clone with its platform.
type openedClone struct {
	*worktree.Clone
	provider clusterdir.Provider
	err      error // why a clone that has the directory lacks a provider
}

func (c *collector) openClone(ctx context.Context) openedClone {
	clone := openedClone{Clone: c.clone(ctx, c.run.Dir)}
	if clone.Dir != "" {
		clone.provider, clone.err = clone.Dir.Open(c.run.Platforms)
	}
	return clone
}

// checkRecovery tries this copy first, because the remedies belong here, and then the clone that has to succeed.
func (c *collector) checkRecovery(ctx context.Context, proofs *shares.State) {
	cloning, stopCloning := context.WithCancel(ctx)
	clone := inBackground(func() openedClone { return c.openClone(cloning) })
	defer func() {
		stopCloning()
		clone().Remove()
	}()
	here := c.tryHere(ctx, proofs)
	hasNoNodes := c.State == Absent || c.State == Destroyed
	if hasNoNodes && c.Recovery.Backup == nil {
		return
	}
	if c.State == Silent && c.Recovery.Backup == nil {
		c.askForLostBackup()
	}
	if !hasKind(here.gaps(), backups.KeyFileGap) { // Nobody should be told to commit the loss of a key, or to erase a machine because of it.
		c.checkRecoveryKeys(ctx)
		c.tryFreshClone(ctx, clone(), proofs)
	}
	c.Recovery.Proven = len(c.Recovery.Gaps) == 0
}

func hasKind(gaps []backups.Gap, kind string) bool {
	return slices.ContainsFunc(gaps, func(gap backups.Gap) bool { return gap.Kind == kind })
}

func (c *collector) tryHere(ctx context.Context, proofs *shares.State) trial {
	here, err := tryRestore(ctx, c.run, c.view, proofs)
	found := here.found
	c.Backup = Backup{Taken: found.Taken, Rehearsed: found.Rehearsed, StayedSealed: found.StayedSealed, RehearsalFailed: found.RehearsalFailed}
	c.Recovery = Recovery{Backup: found.Copy, Holders: here.prepared.Holders, Image: here.prepared.Image,
		Gaps: append([]backups.Gap{}, here.gaps()...), Untried: here.prepared.Untried}
	if err != nil {
		c.lacks(backups.BackupGap, "the backups cannot be checked")
		c.cannot("The backups cannot be checked", err)
	}
	if c.isMoving() { // No node takes a backup while an old server is active.
		found.Tasks = nil
	}
	if hasKind(here.gaps(), backups.KeyFileGap) {
		c.Tasks = slices.Concat(c.Tasks, here.prepared.Tasks, found.Tasks)
	} else {
		c.Tasks = slices.Concat(c.Tasks, found.Tasks, here.prepared.Tasks)
	}
	return here
}

func (c *collector) tryFreshClone(ctx context.Context, clone openedClone, proofs *shares.State) {
	c.noteLimitsOf(clone.Clone)
	failsHere := len(c.Recovery.Gaps) > 0
	var failures []string
	if clone.Dir != "" {
		failures = c.tryIn(ctx, clone, proofs)
	}
	if clone.Lack != "" {
		c.lacks(gitGap, clone.Lack)
		c.Tasks = c.view.WithGitTasks(c.Tasks, clone.Tasks)
	} else if len(failures) > 0 && !failsHere {
		c.Tasks = append(c.Tasks, clone.Explain(strings.Join(failures, ", and ")))
	}
}

// tryIn adds the gaps that only a clone has, and returns their reasons.
func (c *collector) tryIn(ctx context.Context, clone openedClone, proofs *shares.State) (reasons []string) {
	there, err := c.tryRestoreIn(ctx, clone, proofs)
	gaps := there.gaps()
	if err != nil {
		gaps = []backups.Gap{{Kind: backups.DirectoryGap, Reason: "the directory cannot be used (" + strings.Join(strings.Fields(hints.Line(err)), " ") + ")"}}
	}
	withOwnPath := strings.NewReplacer(string(clone.Dir), string(c.run.Dir))
	known := slices.Clone(c.Recovery.Gaps)
	lacksPlace := hasKind(known, backups.StoreGap)
	for _, gap := range gaps {
		followsFromPlace := lacksPlace && (gap.Kind == backups.BackupGap || gap.Kind == backups.ImageGap)
		if hasKind(known, gap.Kind) || followsFromPlace {
			continue
		}
		reasons = append(reasons, withOwnPath.Replace(gap.Reason))
		c.lacks(gap.Kind, "in a fresh clone, "+withOwnPath.Replace(gap.Reason))
	}
	if backup := there.found.Copy; backup != nil && len(c.Recovery.Gaps) == 0 && c.view.Serves() { // Otherwise people need the newest one.
		backup.Place = withOwnPath.Replace(backup.Place)
		c.Recovery.Backup = backup
		c.Recovery.Holders = there.prepared.Holders
	}
	return reasons
}

func (c *collector) tryRestoreIn(ctx context.Context, clone openedClone, proofs *shares.State) (trial, error) {
	if clone.err != nil {
		return trial{}, clone.err
	}
	r, err := credentials.InCopy(c.run, clone.Dir, clone.provider)
	if err != nil {
		return trial{}, err
	}
	return tryRestore(ctx, r, c.view, proofs.In(r))
}

func (c *collector) noteLimitsOf(clone *worktree.Clone) {
	if clone.Unasked {
		c.Recovery.Untried = append(c.Recovery.Untried, "a fresh clone")
	}
	folders := slices.DeleteFunc([]string{clone.RemoteFolder, c.run.Dir.SharedBackups()}, func(folder string) bool { return folder == "" })
	if len(folders) > 0 {
		c.Recovery.Untried = append(c.Recovery.Untried, "whether "+strings.Join(folders, " and ")+" would outlast this computer")
	}
}

// requireTaskForGaps keeps the exit status from being 0 while evidence is missing.
func (c *collector) requireTaskForGaps() {
	if !c.Recovery.Proven && len(c.Tasks) == 0 {
		c.ask("An admin must complete the evidence for a restore: "+c.Recovery.reasons()+".", c.up())
	}
}

func (c *collector) lacks(kind, reason string) {
	c.Recovery.Gaps = append(c.Recovery.Gaps, backups.Gap{Kind: kind, Reason: reason})
}

// askForLostBackup takes the place of the image's task, because up fetches nothing from a cluster that may be lost.
func (c *collector) askForLostBackup() {
	c.ask(fmt.Sprintf("No backup was found from here. If the machines are lost, copy the folder %s, with its backups and its image, "+
		"from a computer that has fetched them, or get access to the object store. Then see imagebuild help restore",
		c.run.Dir.Path(backups.CopiesDir)))
}

func (r Recovery) reasons() string {
	var reasons []string
	for _, gap := range r.Gaps {
		reasons = append(reasons, gap.Reason)
	}
	return strings.Join(reasons, "; ")
}
