package outbox

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldStateIsReadWhole(t *testing.T) {
	surface.Stored(t, "40042b86/outbox.json", stateFormat, func(content []byte) ([]byte, error) {
		value, err := stateFormat.Decode(content)
		if err != nil {
			return nil, err
		}
		return stateFormat.Encode(value, content)
	})
}
