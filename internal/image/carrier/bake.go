package carrier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/inspect/disk"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/reference"
)

const mebibyte = 1 << 20

// machines are the names that uname prints for the architectures of images.
var machines = map[string]string{image.AMD64: "x86_64", image.ARM64: "aarch64"}

// bake is the output directory of a bake, with the disk file to install.
type bake struct {
	image.Result
	disk image.File
	path string // of the disk
}

func openBake(dir string) (bake, error) {
	var b bake
	name := filepath.Join(dir, image.ManifestName)
	content, err := text.ReadFile(name)
	if err != nil {
		return bake{}, hints.With(fmt.Errorf("no image at %s: %w", dir, err), "name the output directory of a bake")
	}
	if err := json.Unmarshal(content, &b.Result); err != nil {
		return bake{}, fmt.Errorf("read %s: %w", name, err)
	}
	if _, err := hex.DecodeString(b.RootHash); err != nil || len(b.RootHash) != 2*sha256.Size || len(b.Partitions) == 0 {
		return bake{}, hints.With(fmt.Errorf("%s is not the manifest of an image", name), "name the output directory of a bake")
	}
	if strings.HasSuffix(b.Profile, "/"+control.Container) {
		return bake{}, hints.With(fmt.Errorf("the image at %s is for containers", dir), "bake it for the platform metal or vm")
	}
	if err := b.FeatureLevel.Check("the image at " + dir); err != nil {
		return bake{}, err
	}
	// A pipeline may pass on only one of the formats. The smallest is verified first.
	files := slices.SortedFunc(slices.Values(b.Files), func(x, y image.File) int { return int(x.Size - y.Size) })
	for _, f := range files {
		path := filepath.Join(dir, filepath.Base(f.Name))
		if _, err := os.Stat(path); err == nil && f.Format != image.FormatISO {
			b.disk, b.path = f, path
			return b, nil
		}
	}
	return bake{}, hints.With(fmt.Errorf("the image at %s has no disk", dir), `add "raw" or "qcow2" to the builder's formats`)
}

// isSigned reports whether the image is signed for Secure Boot.
func (b bake) isSigned() bool {
	return slices.ContainsFunc(b.Beside, func(f image.SideFile) bool { return f.Name == "secure-boot/db.cer" })
}

// verify compares the disk with the manifest, so that the script does not pin the digest of a damaged copy.
func (b bake) verify(ctx context.Context) error {
	f, err := os.Open(b.path)
	if err != nil {
		return err
	}
	defer f.Close()
	sum, _, err := digest.Of(ctx, f)
	if err != nil {
		return fmt.Errorf("read %s: %w", b.path, err)
	}
	if sum != b.disk.SHA256 {
		return hints.With(fmt.Errorf("%s: SHA-256 is %s, want %s as in the manifest", b.path, sum, b.disk.SHA256),
			"the file was damaged or booted: copy it again, or bake the image again")
	}
	return nil
}

// hostcheck returns the image's own program, which is therefore as trustworthy as the image and fits its processor.
// It also reports whether the image can fetch node.hcl from a URL.
func (b bake) hostcheck(ctx context.Context) (program []byte, fetchesConfig bool, _ error) {
	tree, err := inspect.OpenTree(ctx, b.path)
	if err != nil {
		return nil, false, fmt.Errorf("read %s: %w", b.path, err)
	}
	defer tree.Close()
	program, err = fs.ReadFile(tree, "usr/bin/hostcheck")
	if err != nil {
		return nil, false, fmt.Errorf("read hostcheck from %s: %w", b.path, err)
	}
	authorities, _ := fs.ReadFile(tree, strings.TrimPrefix(reference.ConfigServerCAPath, "/"))
	return program, bytes.Contains(authorities, []byte("-----")), nil
}

// pack compresses the part of the disk that an installer writes, and describes that part.
func (b bake) pack(ctx context.Context, w io.Writer) (install.Image, error) {
	d, err := disk.Open(b.path)
	if err != nil {
		return install.Image{}, err
	}
	defer d.Close()
	size, err := b.contentSize(d)
	if err != nil {
		return install.Image{}, fmt.Errorf("read %s: %w", b.path, err)
	}
	hash := sha256.New()
	content := interruptible{ctx, io.TeeReader(io.NewSectionReader(d, 0, size), hash)}
	if err := install.Pack(w, content); err != nil {
		return install.Image{}, fmt.Errorf("compress %s: %w", b.path, err)
	}
	return install.Image{SHA256: hex.EncodeToString(hash.Sum(nil)), Size: size, Disk: d.Size, Block: b.BlockSize}, nil
}

// contentSize returns the end of the root and its hash tree, without the unused room of a slot. Both end with tables,
// so their last mebibyte is never zero.
func (b bake) contentSize(d io.ReaderAt) (int64, error) {
	root, tree := gpt.RootUUIDs(b.RootHash)
	var end int64
	for _, p := range b.Partitions {
		if p.UUID == root || p.UUID == tree {
			end = max(end, p.Start+p.Size)
		}
	}
	block, zeros := make([]byte, mebibyte), make([]byte, mebibyte)
	for ; end >= mebibyte; end -= mebibyte {
		if _, err := d.ReadAt(block, end-mebibyte); err != nil {
			return 0, err
		}
		if !bytes.Equal(block, zeros) {
			return end, nil
		}
	}
	return 0, errors.New("the disk lacks the partitions of the manifest")
}

type interruptible struct {
	ctx context.Context
	io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
