package nodestatus

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestUnitsShowALockedNodeBeforeItHasPublishedThat(t *testing.T) {
	for _, c := range []struct {
		unit, state       string
		encrypted, locked bool
	}{
		{"vault.service", "failed", false, false},
		{"strongroom-open@vault.service", "activating", true, false},
		{"strongroom-open@audit.service", "failed", true, true},
	} {
		var s operator.NodeStatus
		must.NoError(t, Reader{Root: t.TempDir()}.binding([]host.UnitStatus{{Name: c.unit, ActiveState: c.state}}, &s))
		if (s.Binding != nil) != c.encrypted || s.IsLocked() != c.locked {
			t.Errorf("%+v: got %+v", c, s.Binding)
		}
	}
}
