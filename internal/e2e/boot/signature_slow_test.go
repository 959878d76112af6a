//go:build boot && slow

package boot

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

// TestBootWithForgedBaseline boots images with a modified baseline, or one signed with another key. dm-verity does not help against whoever can bake such an image:
// the gate has to stay closed, and the console to show why.
func TestBootWithForgedBaseline(t *testing.T) {
	sign, err := bakery()
	if err != nil {
		t.Fatal(err)
	}
	fingerprint, err := signature.Fingerprint(sign.baseline.Public())
	if err != nil {
		t.Fatal(err)
	}
	_, stranger, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var content []byte // of the baseline, which comes before its signature
	for name, forge := range map[string]func(overlay.Fragment) overlay.Fragment{
		"edited": func(f overlay.Fragment) overlay.Fragment {
			if f.Path == baseline.Path {
				f.Content = bytes.Replace(f.Content, []byte(`"severity": "must"`), []byte(`"severity": "should"`), 1)
			}
			return f
		},
		"signed-by-another": func(f overlay.Fragment) overlay.Fragment {
			switch f.Path {
			case baseline.Path:
				content = f.Content
			case baseline.SignaturePath:
				var other overlay.Tree
				if err := other.Add("the test", overlay.File(baseline.Path, string(content))); err != nil {
					t.Fatal(err)
				}
				if err := baseline.Sign(&other, stranger); err != nil {
					t.Fatal(err)
				}
				for _, made := range other.Fragments() {
					if made.Path == f.Path {
						return made
					}
				}
			}
			return f
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if err := bake(t.Context(), recipe{name: "forged-" + name, forge: forge}); err != nil {
				t.Fatal(err)
			}
			node := start(t, vm.Config{Disk: newDisk(t, filepath.Join(workDir, "forged-"+name, "disk.raw")), UUID: vm.NewUUID()})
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
		})
	}
}
