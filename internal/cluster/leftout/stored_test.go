package leftout

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldRecordIsReadWhole(t *testing.T) {
	surface.Stored(t, "a84684a9/recoveries.json", format, func(content []byte) ([]byte, error) {
		value, err := format.Decode(content)
		if err != nil {
			return nil, err
		}
		return format.Encode(value, content)
	})
}
