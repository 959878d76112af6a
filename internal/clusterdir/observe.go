package clusterdir

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// observations lets the goroutines of a run share their views, because each status request takes time from a node.
type observations struct {
	mu        sync.Mutex
	running   int
	latest    View
	rest      nodeclient.Rest
	restUntil time.Time
}

// Observe asks all nodes for their status now. The callers of [Run.Poll] get the view too.
func (r *Run) Observe(ctx context.Context) (View, error) {
	r.shared().observations.begin()
	return r.completeObservation(ctx)
}

// Poll returns a view that is no older than since. It takes that view from another caller if it can, and otherwise lets
// the nodes rest before it asks them. extraRest leaves the next observation to a caller with its own schedule.
func (r *Run) Poll(ctx context.Context, since time.Time, extraRest time.Duration) (View, error) {
	for range wait.Every(50 * time.Millisecond).Attempts(ctx) {
		if v := r.shared().observations.latestView(); !v.Time.Before(since) {
			return v, nil
		}
		if r.shared().observations.beginIfRested(extraRest) {
			return r.completeObservation(ctx)
		}
	}
	return View{}, ctx.Err()
}

func (r *Run) completeObservation(ctx context.Context) (View, error) {
	began := time.Now()
	v, err := r.askNodes(ctx)
	v.Time = began
	r.markForeign(v)
	r.shared().observations.end(v, err)
	return v, err
}

func (o *observations) latestView() View {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.latest
}

func (o *observations) begin() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.running++
}

func (o *observations) beginIfRested(extraRest time.Duration) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.running > 0 || time.Now().Before(o.restUntil.Add(extraRest)) {
		return false
	}
	o.running++
	return true
}

func (o *observations) end(v View, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.running--
	o.restUntil = time.Now().Add(v.RestAfter(&o.rest, time.Since(v.Time)))
	if err == nil && !v.Time.Before(o.latest.Time) {
		o.latest = v
	}
}

// RestAfter returns the least pause after the look that has made the view.
func (v View) RestAfter(rest *nodeclient.Rest, look time.Duration) time.Duration {
	allAnswer := len(v.Nodes) > 0 && len(v.Select(Node.Answers)) == len(v.Nodes)
	if allAnswer {
		return rest.After(look)
	}
	return rest.AfterSilence(look)
}
