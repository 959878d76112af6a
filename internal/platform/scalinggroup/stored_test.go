package scalinggroup

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldNotesAreRewrittenWhole(t *testing.T) {
	surface.Stored(t, "cbeeee6f/cloud.state", notesFormat, func(content []byte) ([]byte, error) {
		n, err := parseNotes(content)
		if err != nil {
			return nil, err
		}
		return n.bytes(), nil
	})
}
