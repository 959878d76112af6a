//go:build boot

package boot

import (
	"context"
	"fmt"
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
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

// partition is where a partition begins, in bytes.
func partition(t *testing.T, disk, label string) int64 {
	t.Helper()
	start, err := imagelab.PartitionStart(disk, label)
	if err != nil {
		t.Fatalf("%s: %v", disk, err)
	}
	return start
}
