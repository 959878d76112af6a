package cluster

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// Marks lie on the data partition, which outlives the images of a node.
func TestOldMarks(t *testing.T) {
	for _, name := range []string{memberMark, retiredMark} {
		m, err := parseMark(name, surface.Data(t, name))
		if err != nil {
			t.Fatal(err)
		}
		surface.Whole(t, name, m)
	}
	if memberMark != "member" || retiredMark != "retired" {
		t.Error("nodes have these files under their old names")
	}
}
