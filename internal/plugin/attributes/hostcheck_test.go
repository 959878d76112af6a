package attributes

import (
	"debug/elf"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
)

func TestHostcheckFor(t *testing.T) {
	t.Setenv("STRONGROOM_CACHE", t.TempDir())
	for built, machine := range map[string]elf.Machine{image.AMD64: elf.EM_X86_64, image.ARM64: elf.EM_AARCH64} {
		program := imagetest.Program(t, machine)
		t.Setenv("PATH", filepath.Dir(program))
		for _, wanted := range image.Architectures() {
			found, err := HostcheckFor(wanted)
			if wanted == built && (err != nil || found != program) {
				t.Errorf("for %s: %q, %v", wanted, found, err)
			}
			if wanted != built && (err == nil || !strings.Contains(hints.Render(err), "find hostcheck for "+wanted)) {
				t.Errorf("for %s, with one for %s in PATH: %q, %v", wanted, built, found, err)
			}
		}
	}
}
