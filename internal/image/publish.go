package image

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"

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
	disks := disksOf(a.spec.Formats)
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
	if len(disks) < len(a.spec.Formats) {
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

// copyOut copies and hashes a file of the work directory. Holes are preserved.
func (a *Assembly) copyOut(ctx context.Context, name, dst string) (File, error) {
	in, err := a.box.files.Open(name)
	if err != nil {
		return File{}, err
	}
	defer in.Close()
	out, err := os.OpenFile(dst, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return File{}, err
	}
	defer out.Close()
	size, sum, err := copySparse(ctx, out, in)
	if err != nil {
		return File{}, err
	}
	return File{Name: name, Size: size, SHA256: sum}, out.Close()
}

// copySparse copies, leaves holes for blocks of zeros, and returns size and SHA-256.
func copySparse(ctx context.Context, out *os.File, in io.Reader) (int64, string, error) {
	var size int64
	hash := sha256.New()
	block := make([]byte, mebibyte)
	for {
		n, err := io.ReadFull(in, block)
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return 0, "", err
		}
		if n == 0 {
			break
		}
		if err := ctx.Err(); err != nil {
			return 0, "", err
		}
		hash.Write(block[:n])
		if !allZero(block[:n]) {
			if _, err := out.WriteAt(block[:n], size); err != nil {
				return 0, "", err
			}
		}
		size += int64(n)
	}
	return size, hex.EncodeToString(hash.Sum(nil)), out.Truncate(size)
}

var zeros [mebibyte]byte

func allZero(b []byte) bool { return bytes.Equal(b, zeros[:len(b)]) }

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
