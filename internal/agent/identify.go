package agent

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/node"
)

// identityReader follows a file with a [node.Identity], which configure may write late, or again.
type identityReader struct {
	modified time.Time // when it was last read; zero: never
}

// readIfChanged reports false for a file that is missing, invalid or unchanged.
func (f *identityReader) readIfChanged(path string) (node.Identity, bool) {
	info, err := os.Stat(path)
	if err != nil || info.ModTime().Equal(f.modified) {
		return node.Identity{}, false
	}
	id, err := ReadIdentity(path)
	if err != nil {
		return id, false // startJoining logs it
	}
	f.modified = info.ModTime()
	return id, true
}

// wasJustConfigured reports whether the services may still be adapting to a new node.hcl.
func (a *Agent) wasJustConfigured() bool {
	if a.Root == "" {
		return false
	}
	_, noTrial := os.Stat(filepath.Join(a.Root, node.ReloadTrialPath))
	return noTrial == nil || time.Since(a.identity.modified) < settleTime
}

// identify applies the node's identity when its file has changed. Until configure has succeeded there is none, and the credentials of
// the telemetry block are unknown. The agent then only pushes.
func (a *Agent) identify(ctx context.Context) {
	if id, changed := a.identity.readIfChanged(a.Identity); changed {
		a.driftStop.wanted = id.StopOnDrift
		if err := a.access.Set(id.Telemetry.BasicAuth, id.Telemetry.ClientCA); err != nil {
			a.Log.ErrorContext(ctx, "invalid access rules for telemetry: some clients are refused", "error", err)
		}
		a.push(ctx, id)
		a.watchCloud(ctx, id)
	}
	if !a.identity.modified.IsZero() {
		return
	}
	if id, changed := a.unconfigured.readIfChanged(a.Unconfigured); changed {
		a.push(ctx, id)
	}
}
