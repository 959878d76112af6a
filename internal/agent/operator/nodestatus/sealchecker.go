package nodestatus

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

const (
	// Each check is in the audit log, so the agent repeats it rarely unless the seal fails or a client asks.
	workingSealInterval = 5 * time.Minute
	failingSealInterval = time.Minute
	sealFreshFor        = 10 * time.Second
	// sealPatience is how long a status waits for a new result.
	sealPatience = 3 * time.Second
)

// SealChecker notices an auto-unseal that has stopped working. [sealhealth.Last] returns its result.
type SealChecker struct {
	Root       string // "/" on a node
	ServerAddr string
	Token      func() []byte // empty while the agent has none
	// Unchanged reports whether the cluster has been quiet since a time, which it is not while the active node's check fails.
	// It may be nil.
	Unchanged func(asked time.Time) bool
	Log       *slog.Logger

	checking  sync.Mutex
	checkedAt time.Time
}

// Run watches until the context ends.
func (w *SealChecker) Run(ctx context.Context) {
	for range wait.Every(failingSealInterval).Attempts(ctx) {
		if sealhealth.Last(w.Root).Fails() {
			w.look(ctx, sealFreshFor)
		} else if !w.reliesOnActive(ctx) {
			w.look(ctx, workingSealInterval)
		}
	}
}

// reliesOnActive is true for a standby of a quiet cluster. Its check would only be forwarded, and repeat the active node's.
func (w *SealChecker) reliesOnActive(ctx context.Context) bool {
	w.checking.Lock()
	checkedAt := w.checkedAt
	w.checking.Unlock()
	if w.Unchanged == nil || !w.Unchanged(checkedAt) {
		return false
	}
	server, err := LocalServer(w.Root, w.ServerAddr)
	if err != nil {
		return false
	}
	leader, err := server.Leader(ctx)
	return err == nil && !leader.IsSelf
}

// refresh begins a check, and returns a function that waits for it.
func (w *SealChecker) refresh(ctx context.Context) (await func()) {
	patience, done := context.WithTimeout(ctx, sealPatience)
	go func() {
		defer done()
		w.look(ctx, sealFreshFor)
	}()
	return func() { <-patience.Done() }
}

// look checks the seal, unless a check is under way or has had a result within the given time.
func (w *SealChecker) look(ctx context.Context, within time.Duration) {
	if !w.checking.TryLock() {
		return
	}
	defer w.checking.Unlock()
	settings := sealhealth.ReadSettings(w.Root)
	if settings.Type == "" || time.Since(w.checkedAt) < within {
		return
	}
	server, err := LocalServer(w.Root, w.ServerAddr)
	if err != nil {
		return
	}
	failure, err := sealhealth.Check(ctx, server, w.Token())
	if err != nil {
		w.Log.DebugContext(ctx, "cannot check the seal", "error", err)
		return
	}
	w.checkedAt = time.Now()
	state := &sealhealth.State{Type: settings.Type, Key: settings.Key, Failure: failure}
	switch failedBefore := sealhealth.Last(w.Root).Fails(); {
	case state.Fails() && !failedBefore:
		w.Log.ErrorContext(ctx, state.Problem(), "remedy", sealhealth.Remedy)
	case failedBefore && !state.Fails():
		w.Log.InfoContext(ctx, "the seal works again")
	}
	if err := state.Write(w.Root); err != nil {
		w.Log.WarnContext(ctx, "cannot keep the state of the seal", "error", err)
	}
}
