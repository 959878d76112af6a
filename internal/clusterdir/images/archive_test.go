package images

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func keyOf(seed byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize))
}

const diskFile = clusterdir.ImageDir + "/netboot/disk.img"

func write(v verifier, name string, content []byte) {
	must.Do(os.MkdirAll(filepath.Dir(v.dir.Path(name)), 0o755))
	must.Do(os.WriteFile(v.dir.Path(name), content, 0o644))
}

// newImage has a disk that ends with a hole.
func newImage(t testing.TB, size int64) verifier {
	v := verifier{clusterdir.Directory(t.TempDir()), clusterdir.Image{Version: "1-ab", RootHash: digest.Bytes(nil)}}
	write(v, clusterdir.SigningPublicKey, must.Get(signature.PublicPEM(keyOf(1).Public())))
	write(v, clusterdir.ImageDir+"/manifest.json", must.Get(json.Marshal(v.image)))
	write(v, diskFile, append(make([]byte, size/2), "root"...))
	must.Do(os.Truncate(v.dir.Path(diskFile), size))
	baketest.Sign(v.dir, keyOf(1))
	return v
}

func archiveOf(t testing.TB, v verifier) *bytes.Buffer {
	var archive bytes.Buffer
	must.NoError(t, pack(t.Context(), &archive, v.dir.Path(clusterdir.ImageDir), v))
	return &archive
}

func TestArchiveRestoresASparseDisk(t *testing.T) {
	v := newImage(t, 5<<20+7)
	archive := archiveOf(t, v)
	if archive.Len() > 10_000 {
		t.Errorf("the archive has %d bytes", archive.Len())
	}
	must.NoError(t, os.RemoveAll(v.dir.Path(clusterdir.ImageDir)))
	must.NoError(t, unpack(t.Context(), archive, v.dir.Path(clusterdir.ImageDir), v))
	must.NoError(t, Verify(t.Context(), v.dir, v.image))
}

func TestUnpackRefusesAnythingButTheSignedImage(t *testing.T) {
	for want, spoil := range map[string]func(*verifier, *bytes.Buffer){
		"another image: 1-ab": func(v *verifier, _ *bytes.Buffer) { v.image.Version = "1-ab-repair" },
		"with the root hash":  func(v *verifier, _ *bytes.Buffer) { v.image.RootHash = "other" },
		"EOF":                 func(_ *verifier, archive *bytes.Buffer) { archive.Truncate(archive.Len() - 150) },
		"unknown key": func(v *verifier, _ *bytes.Buffer) {
			write(*v, clusterdir.SigningPublicKey, must.Get(signature.PublicPEM(keyOf(2).Public())))
		},
		"disk.img differs": func(v *verifier, archive *bytes.Buffer) {
			write(*v, diskFile, make([]byte, 100))
			*archive = *archiveOf(t, *v)
		},
	} {
		v := newImage(t, 100)
		archive := archiveOf(t, v)
		spoil(&v, archive)
		if err := unpack(t.Context(), archive, t.TempDir(), v); !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Later releases must find and read what this one has kept.
func TestReleasedArchiveIsRead(t *testing.T) {
	v := newImage(t, 100)
	var l Listing
	l.add(t.Context(), snapshot.File{Directory: "testdata"})
	c := l.Select(Wanted{Image: v.image})[0]
	must.NoError(t, c.check(t.Context()))
	must.NoError(t, c.Unpack(t.Context(), v.dir, t.TempDir(), func(string) error { return nil }))
}

func FuzzUnpack(f *testing.F) {
	v := newImage(f, 100)
	f.Add(archiveOf(f, v).Bytes())
	f.Fuzz(func(t *testing.T, archive []byte) {
		if unpack(t.Context(), bytes.NewReader(archive), v.dir.Path(clusterdir.ImageDir), v) == nil {
			must.NoError(t, Verify(t.Context(), v.dir, v.image))
		}
	})
}
