package nodeclient

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/base/stored"
)

func TestContextFileOfALaterVersionIsRefusedAsSuch(t *testing.T) {
	if _, err := parse([]byte("clusters: []\nschema: strongroom.contexts/v2\n")); !errors.Is(err, stored.ErrNewer) {
		t.Errorf("got %v", err)
	}
}
