package bake

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// fixes are what an update has found. The bake takes exactly these, however long the question has waited.
type fixes struct {
	packages *lock.File // nil: none
	server   string     // the new value of the server's pin, or empty
	// afresh asks for a new image of the same inputs.
	afresh  bool
	summary []string
}

func (b *baker) findFixes(ctx context.Context) error {
	if err := b.findServerFixes(ctx); err != nil {
		return err
	}
	if err := b.findPackageFixes(ctx); err != nil {
		return err
	}
	if b.hostcheckDiffers() {
		b.fixes.summary = append(b.fixes.summary, ownHostcheck)
	}
	runsSubstitute := slices.ContainsFunc(b.history.running, func(i clusterdir.Image) bool { return i.IsSubstitute() && b.image.Accepts(i) })
	if runsSubstitute || (b.wasNotReproduced() && !isHere(b.dir, b.image)) {
		b.fixes.afresh = true
		b.fixes.summary = append(b.fixes.summary, "the tools of this computer")
	}
	if len(b.fixes.summary) == 0 && b.lock != nil {
		b.run.Say("There are no new fixes for the image.")
	}
	return nil
}

func (b *baker) wasNotReproduced() bool {
	return manifestAt(b.dir.Path(differentDir)).Version == b.image.Version
}

func (b *baker) findServerFixes(ctx context.Context) error {
	newest, err := b.newestServer(ctx)
	if err != nil || newest == b.server.pinned {
		return err
	}
	b.fixes.server = newest
	b.fixes.summary = append(b.fixes.summary, cmp.Or(b.server.binary, "the server's fixes"))
	b.run.Say(lock.Change{Kind: lock.Changed, Name: b.server.product.ID, Old: b.server.pinned, New: newest}.String())
	_, err = b.literal(b.server.pin)
	return err
}

// newestServer returns the value that the server's pin should have.
func (b *baker) newestServer(ctx context.Context) (string, error) {
	if isMissing(b.server.binary) {
		b.run.Say(fmt.Sprintf("Warning: This computer has no %s, so the server stays as it is.", b.server.binary))
		return b.server.pinned, nil
	}
	if b.server.binary != "" {
		return programDigest(b.spec.Architecture, b.server.binary)
	}
	request, err := b.request(b.server.pinned, b.spec.Architecture)
	if err != nil {
		return "", err
	}
	newest, err := download.Newest(ctx, request)
	if err != nil {
		return "", hints.With(fmt.Errorf("look for fixes of the server: %w", err),
			"try again, or set offline = true in the block strongroom-release to take only Debian's fixes")
	}
	b.warnIfUnsupported(newest, successorOf(ctx, request, newest))
	return newest, nil
}

// successorOf returns a release that has ended the fixes for the last one of a community's line, or "" if it finds none.
func successorOf(ctx context.Context, request download.Request, last string) string {
	if strings.Contains(last, "+ent") {
		return ""
	}
	request.Version = "> " + last
	successor, _ := download.Newest(ctx, request)
	return successor
}

// warnIfUnsupported prefers a successor to this program's table of release lines, which ages.
func (b *baker) warnIfUnsupported(version, successor string) {
	ok, known, why := release.Supported(b.server.product.ID, version, time.Now().Format(time.DateOnly))
	if successor != "" {
		why = "gets no fixes any more; the newest release is " + successor
	} else if ok || !known {
		return
	}
	b.run.Say(fmt.Sprintf("warning: %s %s %s. Choose a newer version in %s.", b.server.product.Name, version, why, b.server.pin.NameRange.Filename))
}

func (b *baker) findPackageFixes(ctx context.Context) error {
	if b.lock == nil {
		return nil // The bake resolves the packages anyway.
	}
	if b.spec.Snapshot != "" {
		b.run.Say("warning: the template sets a snapshot of Debian's archive, so later fixes are not found.")
	}
	fresh, err := b.resolve(ctx)
	if err != nil {
		return err
	}
	changes := slices.DeleteFunc(lock.Diff(*b.lock, fresh), func(c lock.Change) bool { return !c.Package })
	if len(changes) == 0 {
		return nil
	}
	for _, change := range changes {
		b.run.Say(change.String())
	}
	b.fixes.packages = &fresh
	b.fixes.summary = append(b.fixes.summary, "Debian's fixes ("+lock.Summary(changes)+")")
	return nil
}
