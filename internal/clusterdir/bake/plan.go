package bake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/images"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/sbom"
)

// differentDir keeps a bake that should have reproduced the cluster's image, and did not.
const differentDir = clusterdir.OutDir + "/image-different"

// Work is what is missing for [clusterdir.ImageDir] to contain the image that the directory describes.
type Work struct {
	// Image is the image that the nodes should run. The steps require it in [clusterdir.Run.Image], and complete it there.
	Image clusterdir.Image
	// Changed means that the steps make a new image. Otherwise they only bring the cluster's image to this computer.
	Changed bool
	Steps   []clusterdir.Step
}

// baker is one run's bake.
type baker struct {
	*state // as it was planned
	run    *clusterdir.Run
	view   clusterdir.View
	fixes  fixes
	// mayGoBack allows a template from before the image that the nodes run.
	mayGoBack bool
	// moved are the places of the programs that this computer lacks at the template's paths, by those paths.
	moved map[string]string
	// untested is the release of the server about which this bake has warned.
	untested string
}

// Plan compares the directory with the record and the nodes. It changes nothing. Unless an update is wished, it needs no
// tool, and works without a key or a network. isRevert means that the user has gone back to earlier files on purpose.
func Plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View, isRevert bool) (Work, error) {
	if IsGiven(r.Dir) {
		return workForGiven(r.Dir), nil
	}
	s, err := readState(r.Dir, v)
	if err != nil {
		return Work{}, err
	}
	if err := s.checkPlatform(r.Provider.Cluster()); err != nil {
		return Work{}, err
	}
	b := &baker{state: s, run: r, view: v, mayGoBack: isRevert || r.Options.AllowOutdated}
	if r.Options.Restore != "" && s.image.RootHash == "" {
		b.recallKept(images.List(ctx, r))
	}
	if r.Options.Update {
		if err := b.findFixes(ctx); err != nil {
			return Work{}, err
		}
	} else if s.serverFileDiffers() {
		r.Say(fmt.Sprintf("%s is not the server that the template pins. To take it, run: %s", s.server.binary, b.updateCommand()))
	}

	if s.image.RootHash == "" || len(b.fixes.summary) > 0 {
		step := clusterdir.Step{Title: b.title(), Check: b.checkNew, Do: b.bakeNew}
		return Work{Image: s.history.next(s.image.Inputs), Changed: true, Steps: []clusterdir.Step{step}}, nil
	}
	if present, isPresent := b.present(); isPresent {
		return Work{Image: present}, nil
	}
	return Work{Image: s.image, Steps: []clusterdir.Step{b.obtainStep(images.List(ctx, r))}}, nil
}

func (b *baker) updateCommand() string { return b.dir.Command("up", "--update") }

// title names everything that the new image brings besides the user's own edits.
func (b *baker) title() string {
	news := slices.Clone(b.fixes.summary)
	if b.image.RootHash == "" && b.lock != nil {
		news = append(news, "the changes in "+b.dir.Path(clusterdir.TemplateDir))
	}
	if !b.packagesAreLocked() {
		news = append(news, "Debian's current packages")
	}
	if !b.run.Options.Update && b.hostcheckDiffers() {
		news = append(news, ownHostcheck)
	}
	what := b.server.product.Name
	if b.server.binary == "" {
		what += " " + cmp.Or(b.fixes.server, b.server.pinned)
	}
	return fmt.Sprintf("Bake a new image of %s, with %s.", what, strings.Join(news, " and "))
}

// check reports everything that any bake would lack.
func (b *baker) check(ctx context.Context) error {
	b.findMovedPrograms(ctx)
	_, noPacker := Tool(ctx, b.run, "packer")
	_, wrongProfile := b.expected()
	_, wrongPrograms := b.programs(image.Binary{Source: b.server.binary, SHA256: cmp.Or(b.fixes.server, b.server.pinned)})
	mistakes := errors.Join(noPacker, wrongProfile, wrongPrograms)
	if mistakes == nil && len(b.moved) == 0 { // Otherwise Packer would repeat them, or miss a program.
		mistakes = packerValidate(ctx, b.run)
	}
	return errors.Join(image.CheckHost(ctx, b.spec), mistakes)
}

func (b *baker) checkNew(ctx context.Context) error {
	if err := b.checkNotBehind(); err != nil && !b.mayGoBack {
		return err
	}
	b.warnIfUntested(cmp.Or(b.fixes.server, b.server.pinned))
	return errors.Join(b.check(ctx), b.checkNotOlder(ctx), b.checkSeal(ctx))
}

func (b *baker) checkAgain(ctx context.Context) error {
	if err := b.checkReproducible(); err != nil {
		return err
	}
	return b.check(ctx)
}

func (b *baker) checkReproducible() error {
	if b.image.IsSubstitute() {
		return hints.With(fmt.Errorf("the directory has no lock for the substitute %s", b.image.Version), b.otherWays())
	}
	if b.hostcheckDiffers() {
		return hints.With(fmt.Errorf("this imagebuild cannot reproduce the image %s, which contains another hostcheck", b.image.Version),
			fmt.Sprintf("use imagebuild %s, %s", b.lock.Builder, b.otherWays()))
	}
	return nil
}

func (b *baker) otherWays() string {
	return fmt.Sprintf("copy %s from the computer that baked it, or give all nodes a new image with: %s", clusterdir.ImageDir, b.updateCommand())
}

// bakeNew completes the lock, and then decides again: the result may be the image that another computer has begun to roll
// out, and machines that were off may answer now.
func (b *baker) bakeNew(ctx context.Context) error {
	if err := b.relock(ctx); err != nil {
		return err
	}
	v, err := b.run.Observe(ctx)
	if err != nil {
		return err
	}
	s, err := readState(b.dir, b.view, v)
	if err != nil {
		return err
	}
	if err := s.checkNotBehind(); err != nil && !b.mayGoBack {
		return err
	}
	wanted := s.image
	if b.fixes.afresh {
		wanted = s.history.next(s.image.Inputs)
	}
	isKnown := wanted.RootHash != ""
	if isKnown && !isHere(b.dir, wanted) {
		known := &baker{state: s, run: b.run, view: v}
		return known.obtain(ctx)
	}
	return b.bake(ctx, wanted, nil)
}

// bake makes and keeps an image unless it is here. otherLock replaces the directory's lock, and may be nil.
func (b *baker) bake(ctx context.Context, wanted clusterdir.Image, otherLock *lock.File) error {
	if isHere(b.dir, wanted) {
		return b.use(wanted)
	}
	rootHash, err := b.build(ctx, wanted, otherLock)
	if err != nil {
		return err
	}
	if wanted.RootHash != "" && rootHash != wanted.RootHash {
		return b.setAside(wanted, rootHash)
	}
	wanted.RootHash = rootHash
	if err := b.use(wanted); err != nil {
		return err
	}
	return b.warnIfNotKept(ctx, b.keep(ctx))
}

// use notes the image in [clusterdir.ImageDir], and gives it to the run. Until then, nothing uses what lies there.
func (b *baker) use(i clusterdir.Image) error {
	i.Inputs = cmp.Or(i.Inputs, b.image.Inputs)
	if err := keepMeasurements(b.dir, i); err != nil {
		return err
	}
	b.run.Image = i
	if i.IsSubstitute() { // The directory goes on describing the original.
		return nil
	}
	if err := b.keepSBOM(); err != nil {
		return err
	}
	if err := b.dir.UpdateRecord(func(r *clusterdir.Record) { r.Image = i }); err != nil {
		return err
	}
	return os.RemoveAll(b.dir.Path(differentDir))
}

func (b *baker) keepSBOM() error {
	content, err := text.ReadFile(b.dir.Path(clusterdir.ImageDir + "/" + sbom.CycloneDXName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // A copy of the image need not be complete.
	}
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(b.dir.Path(SBOMFile), content, 0o644)
}

func (b *baker) build(ctx context.Context, wanted clusterdir.Image, otherLock *lock.File) (rootHash string, err error) {
	defer os.RemoveAll(b.dir.Path(stagedDir))
	template, err := b.stageTemplate(otherLock)
	if err != nil {
		return "", err
	}
	if err := packerBuild(ctx, b.run, template, wanted.Version); err != nil {
		return "", err
	}
	if _, err := b.reread(wanted.Inputs); err != nil {
		return "", err
	}
	made := manifestAt(b.dir.Path(clusterdir.ImageDir))
	if made.Version != wanted.Version {
		return "", hints.With(fmt.Errorf("the bake has not left the image %s in %s", wanted.Version, b.dir.Path(clusterdir.ImageDir)),
			"let the template's block build use the source, and set keep_input_artifact in each post-processor")
	}
	return made.RootHash, nil
}

// reread returns the recipe as it is now, if it still has the digest that a version is to carry.
func (b *baker) reread(inputs string) (*recipe, error) {
	c, err := readRecipe(b.dir)
	if err != nil {
		return nil, err
	}
	now, err := c.inputs()
	if err == nil && now != inputs {
		err = hints.With(fmt.Errorf("%s has changed while up was running", b.dir.Path(clusterdir.TemplateDir)), "run up again")
	}
	return c, err
}

func (b *baker) moveAside() error {
	if err := os.RemoveAll(b.dir.Path(differentDir)); err != nil {
		return err
	}
	return os.Rename(b.dir.Path(clusterdir.ImageDir), b.dir.Path(differentDir))
}

func (b *baker) setAside(wanted clusterdir.Image, rootHash string) error {
	if err := b.moveAside(); err != nil {
		return err
	}
	return hints.With(fmt.Errorf("this computer has not reproduced the image %s: its root hash is %.16s instead of %.16s, so it "+
		"was moved to %s, and no node gets it", wanted.Version, rootHash, wanted.RootHash, b.dir.Path(differentDir)),
		"bake with the same releases of Debian and imagebuild as before, "+b.otherWays())
}
