//go:build boot

package boot

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

func run(ctx context.Context, name string, arguments ...string) error {
	if output, err := exec.CommandContext(ctx, name, arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, output)
	}
	return nil
}

func output(t *testing.T, name string, arguments ...string) []byte {
	t.Helper()
	out, err := exec.Command(name, arguments...).Output()
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return out
}

func newDisk(t testing.TB, image string) *qemu.Disk {
	t.Helper()
	disk, err := qemu.NewDisk(t.Context(), t.TempDir(), image)
	if err != nil {
		t.Fatal(err)
	}
	return disk
}

// raw is a raw copy of a disk.
func raw(t *testing.T, disk *qemu.Disk) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "disk.raw")
	output(t, "qemu-img", "convert", "-O", "raw", disk.Path, path)
	return path
}

// partition is where a partition begins, in bytes.
func partition(t *testing.T, disk, label string) int64 {
	t.Helper()
	start, err := imagelab.PartitionStart(disk, label)
	if err != nil {
		t.Fatalf("%s: %v", disk, err)
	}
	return start
}
