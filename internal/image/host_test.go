package image

import (
	"math"
	"path/filepath"
	"strings"
	"testing"
)

func TestSpaceIsCheckedWhereADirectoryWillBe(t *testing.T) {
	parent := t.TempDir()
	output := filepath.Join(parent, "out", "image")
	if err := requireSpace(output, 1); err != nil {
		t.Error(err)
	}
	if err := requireSpace(output, math.MaxInt64); err == nil || !strings.Contains(err.Error(), parent+" has ") {
		t.Errorf("got %v, want the free space of %s", err, parent)
	}
}
