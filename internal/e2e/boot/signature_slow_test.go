//go:build boot && slow

package boot

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

// TestBootWithForgedBaseline boots an image with a modified baseline. dm-verity does not help against whoever can bake such an image:
// the gate has to stay closed, and the console to show why.
func TestBootWithForgedBaseline(t *testing.T) {
	t.Parallel()
	sign, err := bakery()
	if err != nil {
		t.Fatal(err)
	}
	fingerprint, err := signature.Fingerprint(sign.baseline.Public())
	if err != nil {
		t.Fatal(err)
	}
	forge := func(f overlay.Fragment) overlay.Fragment {
		if f.Path == baseline.Path {
			f.Content = bytes.Replace(f.Content, []byte(`"severity": "must"`), []byte(`"severity": "should"`), 1)
		}
		return f
	}
	if err := bake(t.Context(), recipe{name: "forged", forge: forge}); err != nil {
		t.Fatal(err)
	}
	node := start(t, vm.Config{Disk: newDisk(t, filepath.Join(workDir, "forged", "disk.raw")), UUID: vm.NewUUID()})
	reason := baseline.ErrForged.Error() + ": " + baseline.SignaturePath + " is not valid for the key " + fingerprint
	awaitShown(t, node, bootTimeout, reason, "replace the node")
	select {
	case <-time.After(patienceAfter):
	case <-node.Done():
		t.Fatal("the node stopped")
	}
	ports, err := node.Scan(t.Context(), []int{lab.PortAPI, lab.PortRaft})
	if err != nil {
		t.Fatal(err)
	}
	if len(ports.Open) > 0 {
		t.Errorf("open ports %v: the server is running with a forged baseline", ports.Open)
	}
}
