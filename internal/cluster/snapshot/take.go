package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// Source is the server to take a snapshot of. [cluster.Source] implements it.
type Source interface {
	State(context.Context) (cluster.SourceState, error)
	Open(context.Context) (io.ReadCloser, error)
}

// Options of a [Taker].
type Options struct {
	Source      Source
	Sinks       []Sink
	Recipients  []string            // age recipients
	Escrow      certificates.Escrow // from the node's certificate
	Every       time.Duration
	Retention   Retention
	ClusterName string
	Lineage     lineage.ID
	NodeID      string
	Server      string            // "vault", "openbao"
	Audit       auditdevice.Table // that the server declares
	Now         func() time.Time
	Log         *slog.Logger
	// LastTaken has the date of the latest backup that an earlier run has seen in each sink. It may be nil.
	LastTaken map[string]time.Time
	// Progress receives the result so far whenever a sink is done, since another one may take hours. It may be nil.
	Progress func(Result)
	// Tear says whether a rekey was torn. It may be nil.
	Tear func(context.Context) (raftdata.Tear, error)
}

// Taker takes snapshots.
type Taker struct{ Options }

// recheck is how often the sinks that are done are checked again while another sink is still busy. It is the interval of
// hostcheck-snapshot.timer, which starts no new run until this one has ended.
const recheck = 15 * time.Minute

// run is one call of [Taker.Run]. Each sink is served by a goroutine of its own, so that no sink waits for another for longer than maxDelay.
type run struct {
	*Taker
	downloads sync.WaitGroup
	arrivals  chan *branch  // receives one value from each sink; nil: it needs no snapshot
	departed  chan struct{} // closed when the shared download accepts no more sinks

	mu     sync.Mutex
	result Result
	began  time.Time // of the first snapshot, by the monotonic clock
}

// Run takes a snapshot for the sinks whose last verified one is older than Every, or for all sinks if now is set. Then it deletes the archives that
// Retention does not keep. It does nothing if this is not the active node. The result is valid even with an error.
func (t *Taker) Run(ctx context.Context, now bool) (Result, error) {
	standing, err := t.Source.State(ctx)
	r := &run{Taker: t, arrivals: make(chan *branch), departed: make(chan struct{}), result: Result{At: t.Now().UTC()}}
	isStopped := errors.Is(err, syscall.ECONNREFUSED)
	if isStopped && !now {
		return r.result, nil // The timer may meet a restart, and another node is active then.
	}
	if err != nil || !standing.Unsealed || !standing.Active {
		return r.result, err
	}
	r.result.Active = true
	r.result.ClusterID = standing.ClusterID
	r.result.Lineage = t.Lineage
	for _, s := range t.Sinks {
		r.result.Sinks = append(r.result.Sinks, SinkResult{Sink: s.Name(), pending: true})
	}
	r.downloads.Go(func() { r.share(ctx, standing) })

	var first, all sync.WaitGroup
	busy, done := context.WithCancel(ctx)
	first.Add(len(t.Sinks))
	for i, s := range t.Sinks {
		all.Go(func() {
			r.report(i, r.serve(ctx, s, standing, now))
			first.Done()
			for range wait.Every(recheck).Delayed().Attempts(busy) {
				if again, err := t.Source.State(ctx); err == nil && again.Unsealed && again.Active {
					r.report(i, r.serve(ctx, s, again, false))
				}
			}
		})
	}
	first.Wait()
	done()
	all.Wait()
	r.downloads.Wait()

	var errs []error
	for _, s := range r.result.Sinks {
		if s.Error != "" {
			errs = append(errs, fmt.Errorf("%s: %s", s.Sink, s.Error))
		}
	}
	return r.result, errors.Join(errs...)
}

// share downloads one snapshot for all sinks that ask for it in time.
func (r *run) share(ctx context.Context, standing cluster.SourceState) {
	var branches []*branch
	late := time.After(maxDelay)
	for left := len(r.Sinks); left > 0; left-- {
		select {
		case b := <-r.arrivals:
			if b != nil {
				branches = append(branches, b)
			}
		case <-late:
			left = 0
		}
	}
	close(r.departed)
	if len(branches) > 0 {
		r.download(ctx, standing, firstPatience, branches)
	}
}

// arrive reports whether the shared download serves the branch.
func (r *run) arrive(b *branch) bool {
	select {
	case r.arrivals <- b:
		return true
	case <-r.departed:
		return false
	}
}

// timed notes that a snapshot begins, and returns the function that notes its end.
func (r *run) timed() (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.began.IsZero() {
		r.began, r.result.Began = time.Now(), r.Now().UTC()
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.result.Seconds = time.Since(r.began).Seconds()
	}
}

// report records the result of a sink.
func (r *run) report(i int, s SinkResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s.Stored = s.Stored || r.result.Sinks[i].Stored
	r.result.At, r.result.Sinks[i] = r.Now().UTC(), s
	if r.Progress != nil {
		progress := r.result
		progress.Sinks = slices.Clone(progress.Sinks)
		r.Progress(progress)
	}
}
