package clusterstatus

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
)

// Recovery says whether the cluster could be restored if all its machines were lost.
type Recovery struct {
	// Proven means that there is fresh evidence for all that a restore needs.
	Proven bool `json:"proven"`
	// Backup is the newest usable backup away from the nodes, or nil.
	Backup *backups.Copy `json:"backup,omitempty"`
	// Holders have recently proven a share that it requires.
	Holders []string      `json:"holders,omitempty"`
	Image   string        `json:"image,omitempty"` // the version of the image that is kept for a restore
	Gaps    []backups.Gap `json:"gaps"`
}

// The kinds of gaps, beside those of package backups.
const (
	keyFileGap     = "key_file"
	recoveryKeyGap = "recovery_key"
	imageGap       = "image"
	gitGap         = "git"
)

func (c *collector) checkRecovery(ctx context.Context, proofs *shares.State) {
	c.Recovery.Gaps = []backups.Gap{}
	hasKeyFiles := c.checkKeyFiles(ctx) && c.checkKeyPairs(ctx)
	c.checkBackups(ctx, proofs)
	hasNoNodes := c.State == Absent || c.State == Destroyed
	if hasNoNodes && c.Recovery.Backup == nil {
		return
	}
	if c.State == Silent && c.Recovery.Backup == nil {
		c.askForLostBackup()
	} else {
		c.checkKeptImage(ctx)
	}
	if hasKeyFiles { // Nobody should be told to commit the loss of a key, or to erase a machine because of it.
		c.checkRecoveryKeys(ctx)
		c.checkCommitted(ctx)
	}
	c.Recovery.Proven = len(c.Recovery.Gaps) == 0
}

// requireTaskForGaps keeps the exit status from being 0 while evidence is missing.
func (c *collector) requireTaskForGaps() {
	if !c.Recovery.Proven && len(c.Tasks) == 0 {
		c.ask("An admin must complete the evidence for a restore: "+c.Recovery.reasons()+".", c.up())
	}
}

func (c *collector) lacks(kind, reason string, remedies ...clusterdir.Task) {
	c.Recovery.Gaps = append(c.Recovery.Gaps, backups.Gap{Kind: kind, Reason: reason})
	c.Tasks = append(c.Tasks, remedies...)
}

func (c *collector) checkBackups(ctx context.Context, proofs *shares.State) {
	found, err := backups.Assess(ctx, c.run, c.view, proofs)
	if err != nil {
		c.lacks(backups.BackupGap, "the backups cannot be checked")
		c.cannot("The backups cannot be checked", err)
		return
	}
	c.Backup = Backup{Taken: found.Taken, Rehearsed: found.Rehearsed, StayedSealed: found.StayedSealed, RehearsalFailed: found.RehearsalFailed}
	c.Recovery.Backup = found.Copy
	c.Recovery.Holders = found.Holders
	c.Recovery.Gaps = append(c.Recovery.Gaps, found.Gaps...)
	if !c.isMoving() { // No node takes a backup while an old server is active.
		c.Tasks = append(c.Tasks, found.Tasks...)
	}
}

// askForLostBackup takes the place of the image's task, because up fetches nothing from a cluster that may be lost.
func (c *collector) askForLostBackup() {
	c.ask(fmt.Sprintf("No backup was found from here. If the machines are lost, copy the folder %s, with its backups and its image, "+
		"from a computer that has fetched them, or get access to the object store. Then see imagebuild help restore",
		c.run.Dir.Path(backups.CopiesDir)))
}

func (c *collector) checkKeptImage(ctx context.Context) {
	kept, err := bake.KeptImage(ctx, c.run, c.view)
	switch {
	case err != nil, kept.Version == "": // The comparison of the image has the remedy.
		c.lacks(imageGap, "the directory describes no image that has been baked")
	case len(kept.Tasks) > 0:
		c.lacks(imageGap, "no copy of the image was found", kept.Tasks...)
	default:
		c.Recovery.Image = kept.Version
	}
}

func (c *collector) checkCommitted(ctx context.Context) {
	if tasks := worktree.Tasks(ctx, c.run.Dir); len(tasks) > 0 {
		c.lacks(gitGap, "a fresh clone may differ from this copy")
		c.Tasks = c.view.WithGitTasks(c.Tasks, tasks)
	}
}

func (r Recovery) reasons() string {
	var reasons []string
	for _, gap := range r.Gaps {
		reasons = append(reasons, gap.Reason)
	}
	return strings.Join(reasons, "; ")
}
