package host

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFailedReadOfAProgramIsNotRemembered(t *testing.T) {
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("ELF"), 0o600); err != nil {
		t.Fatal(err)
	}
	var digests Digests
	for _, flag := range []int{os.O_WRONLY, os.O_RDONLY} {
		f, err := os.OpenFile(path, flag, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := digests.of(int(f.Fd())); (err == nil) != (flag == os.O_RDONLY) {
			t.Errorf("opened with the flag %d: error %v", flag, err)
		}
	}
}

func TestDigestReportsItsProgress(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "program"), make([]byte, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	tree, err := Tree(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer tree.Close()
	before := BytesHashed()
	if _, err := tree.Digest("/program"); err != nil || BytesHashed()-before < 1<<20 {
		t.Errorf("%d bytes, error %v", BytesHashed()-before, err)
	}
}
