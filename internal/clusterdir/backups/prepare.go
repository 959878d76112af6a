package backups

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Preparation is what a restore finds out before it starts a machine.
type Preparation struct {
	Holders []string // who have recently proven a share that the backup requires
	Image   string   // the version of the image that the machines would get
	Gaps    []Gap
	// Tasks close the gaps, except those that a new backup or the present key holders close.
	Tasks []clusterdir.Task
	// Refusal is set if the restore would fail. It goes on in spite of the other gaps, because people may make up for them.
	Refusal error
	// Untried names what this person cannot try.
	Untried []string
}

// preparer does the work of a restore as far as that changes nothing.
type preparer struct {
	Preparation
	run *clusterdir.Run
}

// Prepare is the first thing that up --restore does with an intact backup, and what status does in a fresh clone. It writes
// nothing, and asks no node. Without a backup, it prepares the rest.
func Prepare(ctx context.Context, r *clusterdir.Run, v clusterdir.View, backup *Copy, proofs *shares.State) Preparation {
	p := &preparer{run: r}
	if !r.IsAdmin() {
		p.Untried = append(p.Untried, "the private keys and the keys of an object store, which only an admin's status opens")
	}
	if p.openKeys(ctx) && p.matchKeys(ctx) {
		p.prepareMachines()
	}
	if r.AsStranger {
		p.requireInside(bake.OutsideInputs(r.Dir), "move each file into "+r.Dir.Path(clusterdir.TemplateDir)+
			" and name it by a relative path, and write the value of each variable into the template.")
	}
	if backup != nil {
		p.matchBackup(*backup, proofs)
	}
	if backup != nil || slices.ContainsFunc(v.Nodes, clusterdir.Node.Answers) { // Otherwise an image would be of no use.
		p.findImage(ctx, v)
	}
	return p.Preparation
}

func (p *preparer) lacks(kind, reason string, remedies ...clusterdir.Task) {
	p.Gaps = append(p.Gaps, Gap{kind, reason})
	p.Tasks = append(p.Tasks, remedies...)
}

// openKeys reports whether all files are intact.
func (p *preparer) openKeys(ctx context.Context) bool {
	dir := p.run.Dir
	failures := keys.Unusable(p.run)
	names := slices.Sorted(maps.Keys(failures))
	for _, name := range names {
		p.Tasks = append(p.Tasks, clusterdir.Task{Commands: worktree.Restore(ctx, dir, name),
			Text: fmt.Sprintf("A restore needs %s, which cannot be used: %s. Get it back from version control, or from another copy of the directory.",
				dir.Path(name), hints.Line(failures[name]))})
	}
	if len(names) > 0 {
		p.lacks(KeyFileGap, strings.Join(names, ", ")+" cannot be opened")
	}
	return len(names) == 0
}

// matchKeys reports whether the keys fit each other.
func (p *preparer) matchKeys(ctx context.Context) bool {
	mismatches := keys.Mismatches(p.run)
	for _, m := range mismatches {
		var commands []string
		for _, name := range m.Suspects {
			commands = append(commands, worktree.Restore(ctx, p.run.Dir, name)...)
		}
		if len(commands) > 1 { // The wrong one would bring a replaced key back.
			commands = nil
		}
		p.lacks(KeyFileGap, m.Reason, clusterdir.Task{Commands: commands,
			Text: fmt.Sprintf("In %s, %s, perhaps after a revert or a merge. Get the newest key back from version control, or from another copy of the directory.",
				p.run.Dir, m.Reason)})
	}
	return len(mismatches) == 0
}

// prepareMachines makes all that a new machine gets from the directory.
func (p *preparer) prepareMachines() {
	options := p.run.Options
	options.Restore = p.run.Dir.Path(CopiesDir)
	r := p.run.With(options)
	_, wrongPeople := keys.Plan(r)
	contradictions, unreadable := derived.Compare(r, clusterdir.View{})
	if err := errors.Join(wrongPeople, unreadable, contradictions.Blocked()); err != nil { // The comparison has the remedy, and up refuses.
		p.lacks(DirectoryGap, "up would refuse the directory ("+inOneLine(err)+")")
		return
	}
	if err := p.makeSeeds(r); err != nil {
		p.Refusal = err
		p.lacks(DirectoryGap, "no new machine could start ("+inOneLine(err)+")", clusterdir.Task{
			Text: "An admin must repair the directory, from which no new machine could start: " + strings.Join(strings.Fields(hints.Render(err)), " ")})
	}
}

func (p *preparer) makeSeeds(r *clusterdir.Run) error {
	if r.IsAdmin() {
		if _, err := pki.OpenRoot(r.Dir.Path(clusterdir.KeysDir)); err != nil {
			return err
		}
	}
	provider, hasInventory := r.Provider.(stores.InventoryProvider)
	if !hasInventory {
		return nil
	}
	inv, err := provider.ForNewMachines(r)
	if err != nil {
		return err
	}
	if r.AsStranger {
		p.requireInside(inv.OutsideFiles(), "move each file into "+r.Dir.Path(clusterdir.KeysDir)+
			", encrypt it if it is secret, and name it by a relative path: see imagebuild help change-credential")
	}
	if sign.IsTransit(inv.SeedKey) {
		p.Untried = append(p.Untried, "the seed key, which another server keeps")
	}
	if !r.IsAdmin() {
		return nil
	}
	if hasExpiredCA(r.Dir) {
		p.Untried = append(p.Untried, "the files of new machines, which a restore makes after it has renewed the CAs")
		return nil
	}
	for _, m := range inv.Machines {
		if _, err := inv.SeedFiles(&m); err != nil {
			return err
		}
	}
	return nil
}

// hasExpiredCA reports whether a file of CAs contains only expired ones.
func hasExpiredCA(dir clusterdir.Directory) bool {
	isValid := func(ca *x509.Certificate) bool { return time.Now().Before(ca.NotAfter) }
	for _, name := range []string{clusterdir.ClusterCA, clusterdir.OperatorCA} {
		cas, _, err := pki.ReadCertificates(dir.Path(name))
		if err == nil && !slices.ContainsFunc(cas, isValid) {
			return true
		}
	}
	return false
}

// requireInside refuses the inputs that exist only because a clone is tried on this computer.
func (p *preparer) requireInside(outside []string, remedy string) {
	if len(outside) == 0 {
		return
	}
	listed := strings.Join(outside, ", ")
	p.lacks(DirectoryGap, "only this computer has "+listed,
		clusterdir.Task{Text: "A restore needs " + listed + ", which another computer would lack. An admin must " + remedy})
}

// matchBackup finds the cluster that the backup is from, and what unseals it.
func (p *preparer) matchBackup(backup Copy, proofs *shares.State) {
	seal := backup.manifest.Content.Seal
	err := checkCluster(p.run, backup.manifest, backup.Archive)
	p.Refusal = errors.Join(p.Refusal, err)
	switch {
	case !describesSeal(p.run, seal):
		p.lacks(SealGap, "the backup requires the seal "+seal+", and the directory describes another")
	case err != nil:
		p.lacks(BackupGap, inOneLine(err))
	case seal == "shamir":
		p.findShares(backup, proofs)
	}
}

// checkCluster refuses an archive that is not of the directory's cluster.
func checkCluster(r *clusterdir.Run, m snapshot.Manifest, path string) error {
	record, err := r.Dir.Record()
	if err != nil {
		return err
	}
	cluster := r.Provider.Cluster()
	nameAnother := "name another backup; " + r.Dir.Command("snapshot list") + " shows their clusters"
	switch {
	case m.ClusterID == "":
		return hints.With(fmt.Errorf("the manifest of %s contains no cluster id", path), nameAnother)
	case m.ClusterName != cluster.Name:
		return hints.With(fmt.Errorf("%s is from the cluster %q, and %s describes %q", path, m.ClusterName, r.Dir, cluster.Name), nameAnother)
	case record.ClusterID != "" && record.ClusterID != m.ClusterID:
		return hints.With(fmt.Errorf("%s is from another cluster: its id is %s, and %s has %s", path, m.ClusterID,
			r.Dir.Path(clusterdir.RecordFile), record.ClusterID), nameAnother)
	case cluster.NeedsHolders != (m.Content.Seal == "shamir"):
		return hints.With(fmt.Errorf("%s requires the seal %s, and %s describes another", path, m.Content.Seal, r.Dir),
			"give the nodes the seal block of the backup's time")
	}
	return nil
}

func describesSeal(r *clusterdir.Run, sealType string) bool {
	cluster := r.Provider.Cluster()
	if cluster.NeedsHolders || sealType == "shamir" {
		return cluster.NeedsHolders && sealType == "shamir"
	}
	_, hasOnlyOneType := r.Provider.(stores.CloudProvider)
	return hasOnlyOneType || strings.HasPrefix(cluster.Seal, sealType)
}

func (p *preparer) findShares(backup Copy, proofs *shares.State) {
	if backup.required.Digest == "" {
		p.lacks(SharesGap, "only an admin can see which key shares the backup requires", clusterdir.Task{Commands: []string{p.run.Dir.Command("status")},
			Text: "The manifest of the backup does not name its key shares. An admin can check them with status."})
		return
	}
	found := proofs.Evidence(backup.required)
	p.Holders = found.Proven
	switch {
	case found.Enough():
	case found.Threshold == 0:
		p.lacks(SharesGap, "the directory contains none of the key shares that the backup requires")
	default:
		p.lacks(SharesGap, fmt.Sprintf("%d of the %d key shares that the backup requires are proven", len(found.Proven), found.Threshold))
	}
}

func (p *preparer) findImage(ctx context.Context, v clusterdir.View) {
	kept, err := bake.KeptImage(ctx, p.run, v)
	switch {
	case bake.IsGiven(p.run.Dir):
		p.lacks(ImageGap, "the lab was given its image, of which it keeps no copy", clusterdir.Task{Text: "This lab only tries an image, " +
			"and no clone could restore it. For a cluster that keeps its image, write a directory with imagebuild init."})
	case err != nil, kept.Version == "": // The comparison of the image has the remedy.
		p.lacks(ImageGap, "the directory describes no image that has been baked")
	case kept.IsInUnmountedFolder: // The assessment of the backups has the remedy.
		p.lacks(ImageGap, "the kept image is out of reach")
	case len(kept.Tasks) > 0 && !slices.ContainsFunc(v.Nodes, clusterdir.Node.Answers): // A plain up would refuse.
		p.lacks(ImageGap, "no copy of the image was found", clusterdir.Task{Text: fmt.Sprintf("No copy of the image %s was found, so a restore has to "+
			"bake one, on Linux. To spare that, copy its file *.image.tar.zst from a colleague to %s.", kept.Version, p.run.Dir.Path(CopiesDir))})
	case len(kept.Tasks) > 0:
		p.lacks(ImageGap, "no copy of the image was found", kept.Tasks...)
	default:
		p.Image = kept.Version
	}
}

func inOneLine(err error) string { return strings.Join(strings.Fields(hints.Line(err)), " ") }
