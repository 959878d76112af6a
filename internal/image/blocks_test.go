package image

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
)

func TestSparseFilesAreCopiedAndHashedExactly(t *testing.T) {
	for name, c := range map[string]struct {
		length, size int64   // of the file, and of the part that is read
		data         []int64 // offsets of the bytes that are not zero
	}{
		"empty":                       {0, 0, nil},
		"only a hole":                 {2*mebibyte + 5, 2*mebibyte + 5, nil},
		"data at the edges of blocks": {5 * mebibyte, 5 * mebibyte, []int64{0, 2*mebibyte - 1, 2 * mebibyte, 5*mebibyte - 1}},
		"two ranges in one block":     {4 * mebibyte, 4 * mebibyte, []int64{mebibyte + 1, mebibyte + 500_000}},
		"a short last block":          {3*mebibyte + 3, 3*mebibyte + 3, []int64{3*mebibyte + 2}},
		"data after the part":         {4 * mebibyte, 2 * mebibyte, []int64{7, 3 * mebibyte}},
	} {
		t.Run(name, func(t *testing.T) {
			create := func(name string) *os.File {
				f, err := os.Create(filepath.Join(t.TempDir(), name))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { f.Close() })
				return f
			}
			in, out, want := create("in"), create("out"), make([]byte, c.length)
			if err := in.Truncate(c.length); err != nil {
				t.Fatal(err)
			}
			for _, at := range c.data {
				want[at] = 1
				if _, err := in.WriteAt([]byte{1}, at); err != nil {
					t.Fatal(err)
				}
			}
			want = want[:c.size]
			if sum, err := hashSparse(t.Context(), in, c.size); err != nil || sum != digest.Bytes(want) {
				t.Errorf("digest %s, %v, want %s", sum, err, digest.Bytes(want))
			}
			if err := copySparse(t.Context(), out, in, c.size); err != nil {
				t.Fatal(err)
			}
			if got, err := os.ReadFile(out.Name()); err != nil || !bytes.Equal(got, want) {
				t.Errorf("the copy differs: %v", err)
			}
		})
	}
}
