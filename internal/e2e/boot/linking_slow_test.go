//go:build boot && slow

package boot

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// TestProveDynamicServer bakes cat(1), which needs the dynamic loader and the C library, as the server. Its complaint about the server's
// arguments shows that the sandbox lets it run, and that the proof tells why a server fails. The disk is a VMDK.
func TestProveDynamicServer(t *testing.T) {
	t.Parallel()
	dir := baked(t, recipe{name: "dynamic", serverProgram: "/bin/cat", formats: []string{image.FormatVMDK}})
	slot(t, 1)
	_, err := imagelab.Prove(t.Context(), imagelab.Options{Disk: filepath.Join(dir, "disk.vmdk"), Timeout: bootTimeout, Log: testLog()})
	if !errors.Is(err, imagelab.ErrServerFails) || !strings.Contains(hints.Render(err), "invalid option -- 'c'") {
		t.Errorf("error %v, want the words of cat", err)
	}
	t.Log(err)
}
