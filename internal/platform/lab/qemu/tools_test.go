package qemu

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Who has installed the programs has no Makefile: the hint names Debian's package.
func TestMissingToolNamesItsPackage(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := NewEmptyDisk(t.Context(), t.TempDir(), "x", 1<<20)
	if err == nil || !strings.HasSuffix(hints.Render(err), "\n  hint: install qemu-img; on Debian and Ubuntu: sudo apt-get install --yes qemu-utils") {
		t.Errorf("got %v", err)
	}
	tpm, err := NewTPM(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := tpm.start(t.Context()); err == nil || !strings.HasSuffix(hints.Render(err), "install --yes swtpm") {
		t.Errorf("got %v", err)
	}
}
