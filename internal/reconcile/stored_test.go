package reconcile

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldLeaseIsReadWhole(t *testing.T) {
	const sample = "cbeeee6f/kv/up.json"
	surface.Whole(t, sample, surface.Value[entry](t, sample))
}

func TestOldLeaseHasOneRevisionWithoutSettings(t *testing.T) {
	h := surface.Value[entry](t, "cbeeee6f/kv/up.json").storedHistory()
	if latest := h.Latest(); latest.Number != 4 || latest.Author != "alice" || latest.Settings != nil {
		t.Errorf("the history is %+v", h)
	}
}

func TestOldRecipientsAreReadWhole(t *testing.T) {
	surface.Stored(t, "40042b86/recipients.json", appliedRecipientsFormat, func(content []byte) ([]byte, error) {
		value, err := appliedRecipientsFormat.Decode(content)
		if err != nil {
			return nil, err
		}
		return appliedRecipientsFormat.Encode(value, content)
	})
}
