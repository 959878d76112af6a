package lock

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldLockHasTheDateOfItsSnapshot(t *testing.T) {
	f := must.Get(Parse(surface.Data(t, "strongroom.lock")))
	if got := f.Date().Format("20060102T150405Z"); got != f.Snapshot {
		t.Errorf("the date is %s, want %s", got, f.Snapshot)
	}
	for archive, want := range map[string]bool{"debian": false, "debian-security": true} {
		f.Packages = []Package{{Archive: archive}}
		if got := f.HasSecurityUpdates(); got != want {
			t.Errorf("with a package of %s, got %t", archive, got)
		}
	}
}
