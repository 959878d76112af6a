package nodestatus

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

func TestUnitsThatRestartAreFindings(t *testing.T) {
	for _, test := range []struct {
		name, state, subState, restarts string
		age                             time.Duration
		want                            string
	}{
		{operator.BootstrapUnit, "activating", "start", "0", 0, ""},
		{operator.BootstrapUnit, "activating", "auto-restart", "0", 0, " keeps failing"},
		{operator.BootstrapUnit, "active", "running", "1", time.Minute, " keeps failing"},
		{operator.BootstrapUnit, "active", "running", "0", time.Hour, " has not finished"},
		{"vault.service", "activating", "start", "0", time.Minute, ""},
		{"vault.service", "active", "running", "5", time.Second, " keeps failing"},
		{"vault.service", "active", "running", "5", time.Hour, ""},
		{"other.service", "activating", "auto-restart", "0", 0, " keeps failing"},
	} {
		properties := map[string]string{"ExecMainStartTimestampMonotonic": "1", "SubState": test.subState, "NRestarts": test.restarts}
		u := withRestarts(operator.UnitStatus{Name: test.name, State: test.state}, properties, test.age)
		if got := strings.TrimPrefix(u.Finding(), test.name); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
