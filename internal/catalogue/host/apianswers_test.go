package host

import (
	"testing"
	"time"
)

func TestAutopilotOfANewClusterIsSoonAskedAgain(t *testing.T) {
	began := time.Now()
	for _, c := range []struct {
		voters       int
		steady, want time.Duration
	}{
		{1, 10 * time.Second, 10 * time.Second},
		{1, time.Hour, askInterval},
		{3, 10 * time.Second, askInterval},
	} {
		r := answer{value: Autopilot{Healthy: true, Voters: c.voters}, since: began, at: began.Add(c.steady)}
		if got := r.lasts(false); got != c.want {
			t.Errorf("%d voters for %s: the answer lasts %s, want %s", c.voters, c.steady, got, c.want)
		}
	}
}
