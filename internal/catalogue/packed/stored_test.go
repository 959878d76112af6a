package packed

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldProgramsAreReadWhole(t *testing.T) {
	surface.Stored(t, "a84684a9/programs.json", Format, func(content []byte) ([]byte, error) {
		value, err := Format.Decode(content)
		if err != nil {
			return nil, err
		}
		return Format.Encode(value, content)
	})
}
