package quorum

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/vault"
)

func TestCanLose(t *testing.T) {
	const down = false
	for name, c := range map[string]struct {
		voters    string // upper case: healthy
		running   bool
		tolerance int
		want      string // part of the error; empty: it can be lost
	}{
		"three of three":                   {"ABC", true, 1, ""},
		"two of three":                     {"ABc", true, 0, "without a the cluster has no quorum: 1 of the 2 remaining voters are healthy, 2 are needed"},
		"unhealthy, and runs":              {"aBC", true, 0, "cannot lose a: its failure tolerance is 0"},
		"unhealthy, and is down":           {"aBC", down, 0, ""},
		"down, and the next one too":       {"aBc", down, 0, "no quorum"},
		"one of two":                       {"AB", true, 0, "its failure tolerance is 0"},
		"one of two, tolerance is old":     {"AB", true, 1, "its failure tolerance is 0"},
		"the last one":                     {"A", true, 0, "a is the only voter"},
		"the last one, down":               {"a", down, 0, "a is the only voter"},
		"not a voter":                      {"B", true, 0, ""},
		"five, one down":                   {"ABCDe", true, 1, ""},
		"five, two down":                   {"ABCde", true, 0, "no quorum"},
		"five, two down, one of them goes": {"aBCDe", down, 0, ""},
	} {
		s := State{Tolerance: c.tolerance}
		for _, v := range c.voters {
			s.Members = append(s.Members, Member{vault.RaftServer{ID: strings.ToLower(string(v)), Voter: true}, vault.AutopilotServer{Healthy: v < 'a'}})
		}
		err := s.SafeToRemove("a", c.running)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
