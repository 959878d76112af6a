// Package overlayfile writes an overlay as a tar with its SHA-256 and a signature, which other installers can download and verify with tar, sha256sum and
// gpgv.
package overlayfile

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Suffixes of the files beside the tar.
const (
	SumSuffix       = ".sha256" // for sha256sum --check
	SignatureSuffix = ".sig"    // for gpgv
)

// Write writes the tar to path, compressed if the name ends in ".zst", with its SHA-256 and, with a signer, its signature next to it. It returns the SHA-256.
// The output is reproducible. After an error the earlier files are unchanged; without a signer an earlier signature is removed.
func Write(path string, tree *overlay.Tree, signer sign.Signer) (string, error) {
	content, err := tree.Tar()
	if err != nil {
		return "", err
	}
	if strings.EqualFold(filepath.Ext(path), ".zst") {
		if content, err = compress(content); err != nil {
			return "", err
		}
	}
	sum := digest.Bytes(content)
	var files atomicfile.Group
	defer files.Abort()
	if signer != nil {
		err = files.Write(path+SignatureSuffix, 0o644, func(w io.Writer) error { return signer.Sign(w, bytes.NewReader(content)) })
	} else {
		err = files.Remove(path + SignatureSuffix)
	}
	if err != nil {
		return "", err
	}
	if err := files.WriteFile(path+SumSuffix, fmt.Appendf(nil, "%s  %s\n", sum, filepath.Base(path)), 0o644); err != nil {
		return "", err
	}
	if err := files.WriteFile(path, content, 0o644); err != nil {
		return "", err
	}
	return sum, files.Commit()
}

// compress is reproducible because it uses a single worker.
func compress(content []byte) ([]byte, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	return encoder.EncodeAll(content, nil), encoder.Close()
}
