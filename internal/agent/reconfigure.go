package agent

import (
	"context"
	"time"
)

const (
	configureUnit = "hostcheck-configure.service"
	// configurePause is the same as RestartSec= of the unit.
	configurePause = 20 * time.Second
)

// retryConfigure starts hostcheck-configure.service again after it has failed. Today's unit restarts itself and is never in that state for long.
// A host that an earlier release has hardened keeps its unit without Restart=, also when it gets a new hostcheck.
func (a *Agent) retryConfigure(ctx context.Context) {
	unit, err := a.Units.State(ctx, configureUnit)
	switch {
	case err != nil || !unit.runnable() || unit.Active != "failed":
		a.configureFailed = time.Time{}
	case a.configureFailed.IsZero():
		a.configureFailed = time.Now()
	case time.Since(a.configureFailed) >= configurePause:
		a.configureFailed = time.Time{}
		a.Log.InfoContext(ctx, "the node is not configured: trying again", "unit", configureUnit)
		if err := a.Units.Start(ctx, configureUnit); err != nil {
			a.Log.ErrorContext(ctx, "cannot configure the node again", "error", err)
		}
	}
}
