package bake

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/images"
)

// This file brings the cluster's image to a computer that lacks it: as a kept copy, as a reproduction, or as a substitute.

// wanted allows a substitute only where it spares an upgrade. A rollout would give it to the other nodes too, and so would
// a cloud, whose machines all start from one template.
func (b *baker) wanted() images.Wanted {
	needsUpgrade := func(n clusterdir.Node) bool {
		stays := !slices.Contains(b.run.Options.Replace, n.Name)
		return stays && n.RootHash() != "" && !b.image.RunsOn(n)
	}
	hasCluster := b.history.hasCluster || b.view.Serves() || b.run.Options.Restore != ""
	sparesUpgrade := hasCluster && !b.isForCloud() && !slices.ContainsFunc(b.view.Nodes, needsUpgrade)
	return images.Wanted{Image: b.image, OrSubstitute: sparesUpgrade}
}

// present returns the image in [clusterdir.ImageDir], if it is wanted.
func (b *baker) present() (clusterdir.Image, bool) {
	if isHere(b.dir, b.image) {
		return b.image, true
	}
	found := manifestAt(b.dir.Path(clusterdir.ImageDir))
	found.Inputs = b.image.Inputs
	return found, b.wanted().Matches(found) && isHere(b.dir, found)
}

// recallKept finds the directory's image among the kept ones, for a restore whose record is lost or outdated.
func (b *baker) recallKept(kept *images.Listing) {
	h := history{}
	for _, c := range kept.Copies {
		if isBakedFrom(c.Image, b.image.Inputs) {
			h.running = append(h.running, c.Image)
		}
	}
	if len(h.running) > 0 {
		b.image = h.imageFor(b.image.Inputs)
	}
}

func (b *baker) obtainStep(kept *images.Listing) clusterdir.Step {
	if copies := kept.Select(b.wanted()); len(copies) > 0 {
		title := fmt.Sprintf("Get the cluster's image %s from %s, and verify it.", copies[0].Image.Version, copies[0].Place())
		return clusterdir.Step{Title: title, Do: b.obtain}
	}
	title := fmt.Sprintf("Bake the cluster's image %s again, because this computer lacks it.", b.image.Version)
	check := b.checkAgain
	if b.wanted().OrSubstitute {
		title += " If it cannot be reproduced, bake a substitute with the same server and current packages, which only new machines get."
		check = b.checkSubstitute
	}
	return clusterdir.Step{Title: title, Do: b.obtain, Check: func(ctx context.Context) error {
		if kept.Problem != nil && !kept.AwaitsStore() {
			b.run.Say("Warning: A copy of the image may exist, but cannot be looked for: " + hints.Render(kept.Problem))
		}
		return check(ctx)
	}}
}

func (b *baker) obtain(ctx context.Context) error {
	for _, c := range images.List(ctx, b.run).Select(b.wanted()) {
		err := c.Unpack(ctx, b.dir, b.dir.Path(clusterdir.OutDir), func(folder string) error {
			return atomicfile.RenameDirectory(folder, b.dir.Path(clusterdir.ImageDir), true)
		})
		if err == nil {
			return b.use(c.Image)
		}
		if ctx.Err() != nil {
			return err
		}
		b.run.Say(fmt.Sprintf("Warning: The copy of the image %s in %s cannot be used: %v", c.Image.Version, c.Place(), hints.Render(err)))
	}
	err := b.reproduce(ctx)
	if err == nil || ctx.Err() != nil || !b.wanted().OrSubstitute {
		return err
	}
	b.run.Say("Baking a substitute, because the image was not reproduced: " + hints.Line(err))
	return b.bakeSubstitute(ctx)
}

func (b *baker) reproduce(ctx context.Context) error {
	if err := b.checkAgain(ctx); err != nil {
		return err
	}
	return b.bake(ctx, b.image, nil)
}

func (b *baker) checkSubstitute(ctx context.Context) error {
	if err := errors.Join(b.check(ctx), b.checkNotOlder(ctx)); err != nil {
		return hints.With(err, "no bake is needed if you copy the image's file *.image.tar.zst from a colleague to "+
			b.dir.Path(clusterdir.BackupsDir))
	}
	return nil
}

// bakeSubstitute leaves the directory's lock alone, so that no other node becomes outdated.
func (b *baker) bakeSubstitute(ctx context.Context) error {
	if err := b.checkSubstitute(ctx); err != nil {
		return err
	}
	server, _, err := b.fetchServer(ctx, b.run, b.server.pinned, b.spec.Architecture)
	if err != nil {
		return err
	}
	packages, err := b.resolve(ctx)
	if err != nil && (ctx.Err() != nil || !b.packagesAreLocked()) {
		return err
	}
	if err != nil { // The cache may still have them.
		b.run.Say("Warning: Trying the locked packages: " + hints.Render(err))
		packages = *b.lock
	}
	if err := b.addPrograms(ctx, &packages, server); err != nil {
		return err
	}
	return b.bake(ctx, b.image.Substitute(), &packages)
}
