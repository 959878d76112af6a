package sparse_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
)

// Whatever the file system tells of holes, no data is left out.
func TestData(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	const size, data, end = 8 << 20, 3 << 20, 4 << 20
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(make([]byte, end-data), data); err != nil {
		t.Fatal(err)
	}
	for _, at := range []int64{0, data, data + 4096, end - 1} {
		from, to, err := sparse.Data(f, at)
		if err != nil || from < at || from > max(at, data) || to < end {
			t.Errorf("from %d: %d to %d, %v", at, from, to, err)
		}
	}
	if from, to, err := sparse.Data(f, end); errors.Is(err, io.EOF) {
		return
	} else if err != nil || from != end || to < size {
		t.Errorf("the hole at the end: %d to %d, %v", from, to, err)
	}
}
