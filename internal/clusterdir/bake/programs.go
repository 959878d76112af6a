package bake

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/images"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect/squashfs"
	"github.com/strongroom/strongroom/internal/operate/slotimage"
)

// This file finds a pinned program whose path or mirror is gone. Its digest identifies it wherever it is.

// localProgram is a program that the template names by its path on somebody's computer.
type localProgram struct {
	image.Binary
	attribute *hclsyntax.Attribute
}

func (c *recipe) localPrograms() []localProgram {
	var all []localProgram
	if c.server.binary != "" {
		all = append(all, localProgram{c.lockedServer(), c.server.attribute})
	}
	for _, p := range c.plugins {
		all = append(all, localProgram{p.program(c.server.product), p.attribute})
	}
	return all
}

func (p pluginSource) program(of server.Product) image.Binary {
	return image.Binary{Source: p.binary, Path: p.Path(of), SHA256: p.SHA256}
}

// lockedServer has no digest if it is a release that was never baked.
func (c *recipe) lockedServer() image.Binary {
	server := image.Binary{Source: c.server.binary, Path: c.server.product.Binary}
	if c.server.binary != "" {
		server.SHA256 = c.server.pinned
	} else if c.lock != nil {
		locked, _ := c.lock.Program(server.Path)
		server.SHA256 = locked.SHA256
	}
	return server
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return path != "" && err != nil
}

// findMovedPrograms leaves it to the checks to report the programs that it does not find.
func (b *baker) findMovedPrograms(ctx context.Context) {
	if b.moved != nil {
		return
	}
	b.moved = map[string]string{}
	for _, p := range b.localPrograms() {
		if !isMissing(p.Source) {
			continue
		}
		if path, found := b.findProgram(ctx, b.run, p.Binary); found {
			b.moved[p.Source] = path
		}
	}
}

var sha256Form = regexp.MustCompile(`^[0-9a-f]{64}$`)

// findProgram looks in the cache, in PATH and in the cluster's image. It returns an absolute path.
func (c *recipe) findProgram(ctx context.Context, r *clusterdir.Run, p image.Binary) (path string, found bool) {
	if !sha256Form.MatchString(p.SHA256) {
		return "", false
	}
	cached := filepath.Join(cacheDir(c.dir, "programs"), p.SHA256, filepath.Base(p.Path))
	installed, _ := exec.LookPath(filepath.Base(p.Path))
	for _, candidate := range []string{cached, installed} {
		if sum, _ := programDigest(c.spec.Architecture, candidate); sum == p.SHA256 && filepath.IsAbs(candidate) {
			return candidate, true
		}
	}
	if extractProgram(ctx, c.dir.Path(clusterdir.ImageDir), p, cached) == nil {
		return cached, true
	}
	for _, kept := range c.copiesOfLastImage(ctx, r) {
		r.Say(fmt.Sprintf("Taking %s from the image %s in %s.", filepath.Base(p.Path), kept.Image.Version, kept.Place()))
		err := c.extractFromCopy(ctx, kept, p, cached)
		if err == nil {
			return cached, true
		}
		r.Say("Warning: " + hints.Render(err))
	}
	return "", false
}

// copiesOfLastImage returns the copies of the image that the directory describes, and of the recorded one.
func (c *recipe) copiesOfLastImage(ctx context.Context, r *clusterdir.Run) []images.Copy {
	record, _ := c.dir.Record() // Either of the two is enough.
	inputs, _ := c.inputs()
	return slices.DeleteFunc(images.List(ctx, r).Copies, func(kept images.Copy) bool {
		return !record.Image.Accepts(kept.Image) && !isBakedFrom(kept.Image, inputs)
	})
}

// extractFromCopy works in the cache, because rehearsals and dry runs do not lock the directory.
func (c *recipe) extractFromCopy(ctx context.Context, kept images.Copy, p image.Binary, target string) error {
	return kept.Unpack(ctx, c.dir, cacheDir(c.dir, "programs"), func(folder string) error {
		return extractProgram(ctx, folder, p, target)
	})
}

// extractProgram copies a program out of the root file system of the image in a folder.
func extractProgram(ctx context.Context, folder string, p image.Binary, target string) error {
	root, closer, err := slotimage.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer closer.Close()
	files, err := squashfs.Read(root, root.Size())
	if err != nil {
		return fmt.Errorf("read the image's root file system: %w", err)
	}
	defer files.Close()
	program, err := files.Open(strings.TrimPrefix(p.Path, "/"))
	if err != nil {
		return err
	}
	defer program.Close()
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(target, 0o755, func(w io.Writer) error {
		sum, _, err := digest.Of(ctx, io.TeeReader(program, w))
		if err == nil && sum != p.SHA256 {
			return fmt.Errorf("the image's %s is not the pinned program", p.Path)
		}
		return err
	})
}
