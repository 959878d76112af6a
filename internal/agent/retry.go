package agent

import (
	"context"
	"time"
)

const (
	configureUnit = "hostcheck-configure.service"
	recoveryUnit  = "strongroom-recovery.service"
	// retryPause is the same as RestartSec= of configureUnit.
	retryPause = 20 * time.Second
)

// retriedUnits keep the gate closed when something outside is away. Each needs the ones before it.
//
// configureUnit restarts itself, so it is started here only if systemd has given up on it.
// recoveryUnit exists only in images with encrypted data.
var retriedUnits = []string{configureUnit, recoveryUnit}

// retryFailed starts a failed one of retriedUnits again, after a pause.
func (a *Agent) retryFailed(ctx context.Context) {
	switch name := a.failedUnit(ctx); {
	case name == "":
		a.failedSince = time.Time{}
	case a.failedSince.IsZero():
		a.failedSince = time.Now()
	case time.Since(a.failedSince) >= retryPause:
		a.failedSince = time.Time{}
		a.Log.InfoContext(ctx, "starting a failed unit again", "unit", name)
		if err := a.Units.Start(ctx, name); err != nil {
			a.Log.ErrorContext(ctx, "cannot start a failed unit again", "unit", name, "error", err)
		}
	}
}

// failedUnit returns the first of retriedUnits that is not active, if it has failed.
func (a *Agent) failedUnit(ctx context.Context) string {
	for _, name := range retriedUnits {
		switch unit, err := a.Units.State(ctx, name); {
		case err == nil && unit.runnable() && unit.Active == "failed":
			return name
		case !unit.running():
			return ""
		}
	}
	return ""
}
