package operator

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

func TestNodeWithoutATimeServerNeedsAttention(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		clock   *timekeeper.State
		running time.Duration
		want    bool
	}{
		"no time server": {&timekeeper.State{}, time.Hour, true},
		"just booted":    {&timekeeper.State{}, time.Minute, false},
		"synchronised":   {&timekeeper.State{Synchronised: true}, time.Hour, false},
		"a container":    {nil, time.Hour, false},
	} {
		s := NodeStatus{Time: now, Clock: c.clock, Gate: &Verification{Time: now.Add(-c.running)}}
		findings := strings.Join(s.Findings(now), "; ")
		if strings.Contains(findings, "no time server") != c.want {
			t.Errorf("%s: got %q", name, findings)
		}
	}
}
