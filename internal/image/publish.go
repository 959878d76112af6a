package image

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/image/lock"
)

// ManifestName is the file that describes the artifacts beside it.
const ManifestName = "manifest.json"

// ManifestSchema versions the manifest.
const ManifestSchema = "strongroom.image/v1"

// Manifest copies the artifacts to StagingDir and writes the manifest with their digests.
func (a *Assembly) Manifest(ctx context.Context) error {
	return a.step(ctx, stepManifest, stepConvert, func(ctx context.Context) error {
		if err := a.stage(ctx); err != nil {
			return fmt.Errorf("cannot write the artifacts: %w", err)
		}
		return nil
	})
}

func (a *Assembly) stage(ctx context.Context) error {
	dir := a.StagingDir()
	if err := os.RemoveAll(dir); err != nil { // of a failed attempt, with -on-error=ask
		return err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	disks := filesOf(a.spec.Formats)
	files := make([]File, len(disks))
	group, ctx := errgroup.WithContext(ctx)
	for i, format := range disks {
		group.Go(func() (err error) {
			name := diskName(format)
			files[i], err = a.copyOut(ctx, name, filepath.Join(dir, name))
			files[i].Format, files[i].VirtualSize = format, a.disk.size
			return err
		})
	}
	if slices.Contains(a.spec.Formats, FormatNetboot) {
		group.Go(func() error { return a.stageNetboot(ctx, filepath.Join(dir, FormatNetboot)) })
	}
	err := group.Wait()
	if err != nil {
		return err
	}
	a.result.Files = files
	if a.result.Beside, err = a.stageTrust(dir); err != nil {
		return err
	}
	rest := maps.Clone(a.sboms)
	rest[lock.Name] = a.lock.Bytes()
	besides, err := writeBeside(dir, rest)
	if err != nil {
		return err
	}
	a.result.Beside = append(a.result.Beside, besides...)
	text, err := json.MarshalIndent(struct {
		Schema string `json:"schema"`
		Result
	}{ManifestSchema, a.result}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ManifestName), append(text, '\n'), 0o644)
}

// StagingDir has the artifacts between Manifest and Publish, and the caller may add files.
func (a *Assembly) StagingDir() string { return a.staging.dir }

// copyOut copies a file of the work directory with its holes, and hashes it at the same time.
func (a *Assembly) copyOut(ctx context.Context, name, dst string) (File, error) {
	in, err := a.box.files.Open(name)
	if err != nil {
		return File{}, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return File{}, err
	}
	out, err := os.OpenFile(dst, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return File{}, err
	}
	defer out.Close()
	file := File{Name: name, Size: info.Size()}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return copySparse(ctx, out, in, file.Size) })
	group.Go(func() (err error) {
		if name == diskName(FormatRaw) {
			file.SHA256, err = a.digests.whole.get(ctx)
		} else {
			file.SHA256, err = hashSparse(ctx, in, file.Size)
		}
		return err
	})
	if err := group.Wait(); err != nil {
		return File{}, err
	}
	return file, out.Close()
}

// Publish renames the staging directory to the output directory.
func (a *Assembly) Publish(ctx context.Context) error {
	return a.step(ctx, stepPublish, stepManifest, func(context.Context) error {
		if err := a.writeLock(); err != nil {
			return err
		}
		if err := a.staging.publish(a.spec.Replace, a.log); err != nil {
			return fmt.Errorf("cannot publish %s: %w", a.spec.OutputDir, err)
		}
		a.result.Dir = a.spec.OutputDir
		return nil
	})
}
