package benchtest

import (
	"strings"
	"testing"
	"time"
)

func TestAGoalWithinTheIntervalIsUndecided(t *testing.T) {
	sum := func(rounds []time.Duration) (total time.Duration) {
		for _, d := range rounds {
			total += d
		}
		return total
	}
	peer := []time.Duration{100, 200, 100, 400, 100, 300}
	for want, own := range map[string][]time.Duration{
		"| 0.50 (0.50 to 0.50) | 1: met |":        {50, 100, 50, 200, 50, 150},
		"| 2.00 (2.00 to 2.00) | 1: **missed** |": {200, 400, 200, 800, 200, 600},
		") | 1: undecided |":                      {150, 100, 170, 380, 40, 330},
	} {
		if got := Compare(Row{What: "read", Peer: "plain", Goal: 1}, own, peer, sum).String(); !strings.HasSuffix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
