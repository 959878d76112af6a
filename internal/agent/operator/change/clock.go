package change

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

// SetClock returns the handler of the operation. It takes no lock, because it stops nothing.
func SetClock(clock timekeeper.Clock, run timekeeper.RunUnit) worker.Handler {
	return worker.Handle(func(ctx context.Context, _ *worker.Call, wanted operator.ClockTime) (operator.ClockTime, error) {
		began := time.Now()
		if err := clock.Follow(ctx, timekeeper.Sample{Own: clock.Now(), Other: wanted.Time}, run); err != nil {
			return operator.ClockTime{}, err
		}
		shown := clock.Now().UTC()
		expected := wanted.Time.Add(time.Since(began))
		if shown.Sub(expected).Abs() > timekeeper.Tolerance {
			return operator.ClockTime{}, operator.Errorf(operator.Refused, "correct this computer's clock, or the node's time server",
				"the node follows a time server, and its clock shows %s", shown.Format(time.RFC3339))
		}
		return operator.ClockTime{Time: shown}, nil
	})
}
