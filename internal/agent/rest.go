package agent

import (
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

const (
	// steadyRestFactor keeps the periodic verification of a healthy node to a tenth of one processor. It has no effect
	// unless a verification takes more than a tenth of the interval.
	steadyRestFactor = 9
	// maxSteadyRest keeps the report much younger than the alert StrongroomAgentSilent allows.
	maxSteadyRest = time.Minute
)

// steady describes a verification of the running server that has passed. The zero value means that there is none.
type steady struct {
	stage  control.Stage
	server uint64    // Unit.Started
	until  time.Time // the end of the rest that follows it
}

func newSteady(stage control.Stage, server Unit, took time.Duration) steady {
	return steady{stage, server.Started, time.Now().Add(min(steadyRestFactor*took, maxSteadyRest))}
}

// rests reports whether a slow machine may skip a periodic verification, because nothing is known to have changed.
func (a *Agent) rests(stage control.Stage, server Unit) bool {
	unchanged := len(a.sources) == 0 && stage == a.steady.stage && server.Started == a.steady.server
	return unchanged && time.Now().Before(a.steady.until)
}

// leastRest keeps short pauses from taking a slow machine's processor from its server. Where a verification takes longer
// than the interval, the agent still rests for half of the time.
func (a *Agent) leastRest(took time.Duration) time.Duration {
	if took > a.Interval {
		return min(took, maxSteadyRest)
	}
	return min(restFactor*took, a.Interval)
}
