package text

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestALimitIsExact(t *testing.T) {
	path := filepath.Join(t.TempDir(), "input")
	for _, size := range []int64{1, 511, 512, 513, 1536, 3 << 20} {
		want := make([]byte, size)
		rand.Read(want)
		if err := os.WriteFile(path, want, 0o600); err != nil {
			t.Fatal(err)
		}
		for name, read := range map[string]func(int64) ([]byte, error){
			"file":   func(limit int64) ([]byte, error) { return ReadFileUpTo(path, limit) },
			"stream": func(limit int64) ([]byte, error) { return ReadAll(iotest.HalfReader(bytes.NewReader(want)), limit) },
			"stream that ends with its last bytes": func(limit int64) ([]byte, error) {
				return ReadAll(iotest.DataErrReader(bytes.NewReader(want)), limit)
			},
		} {
			if got, err := read(size); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s of %d bytes: got %d bytes, %v", name, size, len(got), err)
			}
			if got, err := read(size - 1); got != nil || !errors.Is(err, TooLarge(size-1)) {
				t.Errorf("%s of %d bytes, one too many: got %d bytes, %v", name, size, len(got), err)
			}
		}
	}
}

func TestAnInputThatIsEndlessOrCutIsAnError(t *testing.T) {
	if _, err := ReadAll(rand.Reader, 100); err == nil || hints.Render(err) != "larger than 100 bytes" {
		t.Errorf("endless: %v", err)
	}
	if _, err := ReadAll(iotest.ErrReader(io.ErrUnexpectedEOF), 100); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("cut: %v", err)
	}
}
