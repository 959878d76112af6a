package secrets

import (
	"strings"
	"testing"
)

// The linker may place any text after the marks of a shape, and a bake scans hostcheck itself.
func TestMarksAreNoSecretWhateverFollowsThem(t *testing.T) {
	for _, s := range shapes {
		for _, next := range []string{strings.Repeat("aB3dE5gH", 20), "1: " + strings.Repeat("AB3DE5GH", 20)} {
			if found, err := Summarize(strings.NewReader(s.marks + next)); err != nil || len(found.Shapes) > 0 {
				t.Errorf("the marks of %s: %v, %v", s.what, found.Shapes, err)
			}
		}
	}
}
