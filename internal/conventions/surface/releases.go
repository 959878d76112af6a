package surface

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Release is what the programs of a released commit wrote. tools/record-release records it.
type Release struct {
	Commit string
	// Overlays are the files that the release put on a host, with its baseline, by a name for the profile.
	Overlays map[string][]overlay.Fragment
	// Boot is the capture of a virtual machine that ran an image of the release.
	Boot []byte
}

// Releases returns all recorded releases.
func Releases(t testing.TB) []Release {
	t.Helper()
	const suffix = ".tar.zst"
	archives, err := filepath.Glob(filepath.Join(Root(t), "internal/conventions/surface/testdata/releases/*"+suffix))
	if err != nil || len(archives) == 0 {
		t.Fatalf("no release is recorded: %v", err)
	}
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	var all []Release
	for _, name := range archives {
		content, err := os.ReadFile(name)
		if err == nil {
			content, err = decoder.DecodeAll(content, nil)
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		r := Release{Commit: strings.TrimSuffix(filepath.Base(name), suffix), Overlays: map[string][]overlay.Fragment{}}
		for _, f := range unpack(t, content) {
			if profile, ok := strings.CutSuffix(path.Base(f.Path), ".tar"); ok {
				r.Overlays[profile] = unpack(t, f.Content)
			} else if f.Path == "/node-boot.json" {
				r.Boot = f.Content
			}
		}
		if len(r.Overlays) == 0 || r.Boot == nil {
			t.Fatalf("%s lacks the overlays or the capture", name)
		}
		all = append(all, r)
	}
	return all
}

// unpack returns the entries of a tar archive, with absolute paths.
func unpack(t testing.TB, archive []byte) []overlay.Fragment {
	t.Helper()
	var files []overlay.Fragment
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, overlay.Fragment{
			Path: path.Join("/", header.Name), Mode: header.FileInfo().Mode(), UID: header.Uid, GID: header.Gid, Target: header.Linkname, Content: content,
		})
	}
}
