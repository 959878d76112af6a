package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/inspect/disk"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/image/secureboot"
)

// manifest has the fields of a bake's manifest.json that an inspection needs.
type manifest struct {
	Schema   string `json:"schema"`
	RootHash string `json:"root_hash"`
	Files    []struct {
		Name        string `json:"name"`
		Format      string `json:"format"`
		Size        int64  `json:"size"`
		VirtualSize int64  `json:"virtual_size"`
		SHA256      string `json:"sha256"`
	} `json:"files"`
	Beside   []File            `json:"beside"`
	Netboot  *netboot.Manifest `json:"netboot"`
	Packages []struct {
		Name     string `json:"name"`
		Version  string `json:"version"`
		BakeOnly bool   `json:"sealed_away"`
	} `json:"packages"`
}

const (
	manifestName   = "manifest.json"
	manifestSchema = "strongroom.image/v1"
	maxManifest    = 16 << 20
	enrolled       = "secure-boot/db.cer"
)

// directory inspects the output directory of a bake, or a netboot bundle.
func (in *inspector) directory(ctx context.Context, dir string) error {
	text, err := readLimited(filepath.Join(dir, manifestName))
	if errors.Is(err, fs.ErrNotExist) {
		return hints.With(fmt.Errorf("%s: a directory without %s", dir, manifestName), "name the disk in it")
	} else if err != nil {
		return err
	}
	m, err := parseManifest(text)
	if err != nil {
		in.add("manifest", Fail, manifestName, "%w", err)
		return nil
	}
	if m.Schema == netboot.Schema {
		return in.bundle(ctx, dir, "")
	}
	in.ours = true
	in.expected = append(in.expected, Expected{manifestName, m.RootHash})
	in.manifestFiles(ctx, dir, m)
	in.beside(dir)
	if len(m.Files) > 0 {
		// A disk that is missing was reported with the manifest.
		if err := in.file(ctx, filepath.Join(dir, filepath.FromSlash(m.Files[0].Name))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		in.formats(ctx, dir, m)
	}
	if m.Netboot != nil {
		if len(m.Files) == 0 {
			return in.bundle(ctx, filepath.Join(dir, "netboot"), "netboot/")
		}
		in.checkBundle(ctx, filepath.Join(dir, "netboot"), m.RootHash)
	}
	if r := in.Root; r != nil && r.PackagesBy != dpkgStatus {
		r.Packages = nil
		in.manifestPackages(m)
	}
	return ctx.Err()
}

// manifestPackages lists the packages that the bake installed and did not remove when it finalized the tree.
func (in *inspector) manifestPackages(m manifest) {
	for _, p := range m.Packages {
		if !p.BakeOnly {
			in.Root.Packages = append(in.Root.Packages, Package{p.Name, p.Version})
		}
	}
	in.Root.PackagesBy = manifestName
}

func readLimited(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxManifest+1))
	if err == nil && len(text) > maxManifest {
		err = fmt.Errorf("%s is larger than %d MiB", name, maxManifest>>20)
	}
	return text, err
}

// parseManifest reads the manifest of a bake, or only the schema of a netboot bundle's. File names that leave the directory are an error.
func parseManifest(text []byte) (manifest, error) {
	var m manifest
	if err := json.Unmarshal(text, &m); err != nil {
		var schema struct{ Schema string }
		if json.Unmarshal(text, &schema) == nil && schema.Schema == netboot.Schema {
			return manifest{Schema: netboot.Schema}, nil
		}
		return manifest{}, fmt.Errorf("not a valid manifest: %w", err)
	}
	if m.Schema == netboot.Schema {
		return manifest{Schema: netboot.Schema}, nil
	}
	if m.Schema != manifestSchema {
		return manifest{}, fmt.Errorf("unsupported schema %q, want %s", m.Schema, manifestSchema)
	}
	if len(m.Files) == 0 && m.Netboot == nil {
		return manifest{}, errors.New("no disk listed")
	}
	for _, name := range m.names() {
		if !filepath.IsLocal(filepath.FromSlash(name)) {
			return manifest{}, fmt.Errorf("file %q is outside of the directory", name)
		}
	}
	return m, nil
}

func (m manifest) names() []string {
	var names []string
	for _, f := range m.Files {
		names = append(names, f.Name)
	}
	for _, f := range m.Beside {
		names = append(names, f.Name)
	}
	return names
}

// manifestFiles compares size and digest of each file with the manifest.
func (in *inspector) manifestFiles(ctx context.Context, dir string, m manifest) {
	var want []File
	for _, f := range m.Files {
		want = append(want, File{f.Name, f.Size, f.SHA256})
	}
	want = append(want, m.Beside...)
	problems := make([]error, len(want))
	in.Image.Files = make([]File, len(want))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(2)
	for i, w := range want {
		group.Go(func() error {
			in.Image.Files[i], problems[i] = digestFile(ctx, dir, w)
			return ctx.Err()
		})
	}
	if err := group.Wait(); err != nil {
		in.add("manifest", Unknown, manifestName, "%w", err)
		return
	}
	bad := false
	for i, err := range problems {
		if err != nil {
			bad = true
			in.add("manifest", Fail, want[i].Name, "%w", err)
		}
	}
	if !bad {
		in.add("manifest", Pass, manifestName, "the digests of all %d files match", len(want))
	}
}

func digestFile(ctx context.Context, dir string, want File) (File, error) {
	f, err := os.Open(filepath.Join(dir, filepath.FromSlash(want.Name)))
	if err != nil {
		return File{Name: want.Name}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return File{Name: want.Name}, err
	}
	sum, _, err := digest.Of(ctx, f)
	if err != nil {
		return File{Name: want.Name}, err
	}
	got := File{want.Name, info.Size(), sum}
	switch {
	case got.Size != want.Size:
		return got, fmt.Errorf("size is %d bytes, want %d as in the manifest", got.Size, want.Size)
	case got.SHA256 != want.SHA256:
		return got, fmt.Errorf("SHA-256 is %s, want %s as in the manifest", got.SHA256, want.SHA256)
	}
	return got, nil
}

// beside uses the measurements and the certificate beside the disks, unless the options name others.
func (in *inspector) beside(dir string) {
	if in.options.Measurements == nil {
		text, err := readLimited(filepath.Join(dir, measure.FileName))
		if err == nil {
			var s measure.Statement
			if s, err = measure.Parse(text); err == nil {
				in.options.Measurements = &s
				in.expected = append(in.expected, Expected{measure.FileName, s.RootHash})
			}
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			in.add("measurements", Fail, measure.FileName, "%w", err)
		}
	}
	if len(in.options.Certificates) > 0 {
		return
	}
	text, err := readLimited(filepath.Join(dir, filepath.FromSlash(enrolled)))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err == nil {
		c, parse := secureboot.ParseCertificate(text)
		if err = parse; err == nil {
			in.options.Certificates = append(in.options.Certificates, c)
		}
	}
	if err != nil {
		in.add("enrolment-bundle", Fail, enrolled, "%w", err)
	}
}

// formats compares the first disk with the others: all formats hold the same disk.
func (in *inspector) formats(ctx context.Context, dir string, m manifest) {
	first, err := disk.Open(filepath.Join(dir, filepath.FromSlash(m.Files[0].Name)))
	if err != nil {
		return // already reported
	}
	defer first.Close()
	for _, f := range m.Files[1:] {
		if f.Format == formatISO {
			err := in.installsDisk(ctx, filepath.Join(dir, filepath.FromSlash(f.Name)), first)
			in.result("formats", f.Name, err, "installs the partitions of %s, byte for byte", m.Files[0].Name)
			continue
		}
		d, err := disk.Open(filepath.Join(dir, filepath.FromSlash(f.Name)))
		if err != nil {
			in.add("formats", Fail, f.Name, "%w", err)
			continue
		}
		at, differs, err := difference(ctx, first, d)
		switch {
		case err != nil:
			in.add("formats", Fail, f.Name, "%w", err)
		case differs:
			in.add("formats", Fail, f.Name, "the disk differs from %[2]s at byte %[1]d", at, m.Files[0].Name)
		default:
			in.add("formats", Pass, f.Name, "the same disk as %s, byte for byte", m.Files[0].Name)
		}
		d.Close()
	}
}

// bundle inspects a netboot bundle.
func (in *inspector) bundle(ctx context.Context, dir, prefix string) error {
	in.ours = true
	m, err := netboot.Verify(ctx, os.DirFS(dir))
	if err != nil {
		in.Image.Format = "netboot"
		in.add("netboot", Fail, "", "%w", err)
		return ctx.Err()
	}
	in.expected = append(in.expected, Expected{prefix + netboot.ManifestName, m.RootHash})
	i := slices.IndexFunc(m.Files, func(f netboot.File) bool { return f.Role == netboot.UnifiedKernel })
	err = in.program(ctx, filepath.Join(dir, m.Files[i].Name))
	in.Image.Format = "netboot"
	in.add("netboot", Pass, "", "the digests of all %d files match %s, and the iPXE script loads them", len(m.Files), netboot.ManifestName)
	return err
}

// checkBundle verifies the bundle beside a disk.
func (in *inspector) checkBundle(ctx context.Context, dir, rootHash string) {
	m, err := netboot.Verify(ctx, os.DirFS(dir))
	if err == nil && m.RootHash != rootHash {
		err = fmt.Errorf("root hash is %s, want %s as on the disk", m.RootHash, rootHash)
	}
	in.result("netboot", "netboot/", err, "the digests of all files match its manifest, and the root hash matches the disk")
}
