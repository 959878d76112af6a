package check

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// worker checks one control after the other in a goroutine of its own, so that a check which hangs in a system call costs its
// timeout and not the boot. One goroutine serves many controls because each new one would have to grow its stack again, for
// which Go reads most of the executable's tables.
type worker struct {
	controls chan job
}

type job struct {
	ctx     context.Context
	control control.Control
	done    chan<- []control.Observation
}

func newWorker(b *baseline.Baseline, h host.Host, stage control.Stage) worker {
	w := worker{make(chan job)}
	go func() {
		for j := range w.controls {
			j.done <- observe(j.ctx, b, j.control, h, stage)
		}
	}()
	return w
}

// end stops the goroutine, at once or when the call that it hangs in returns.
func (w worker) end() { close(w.controls) }

// check gives the observations of a control. When it does not finish, ok is false and the worker has been stopped.
func (w worker) check(ctx context.Context, c control.Control, opts Options) (obs []control.Observation, ok bool) {
	obs, late, err := w.try(ctx, c, opts)
	if err == nil && late && control.Worst(obs) != control.Pass {
		// What the control asked after its timeout was refused. By now the slow results are cached, so this run is in time.
		obs, _, err = w.try(ctx, c, opts)
	}
	if err != nil {
		w.end()
		return []control.Observation{unknown(c, fmt.Errorf("check did not finish: %w", err))}, false
	}
	return obs, true
}

// try runs a control once, and waits until it ends or a whole timeout passes without progress. late means that it took
// longer than one timeout.
func (w worker) try(ctx context.Context, c control.Control, opts Options) (obs []control.Observation, late bool, err error) {
	timeout := orDefault(opts.Timeout, 20*time.Second)
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	done := make(chan []control.Observation, 1)
	progress := opts.progress()
	w.controls <- job{limited, c, done}
	ticks := time.NewTicker(timeout)
	defer ticks.Stop()
	for {
		select {
		case obs := <-done:
			return obs, late, nil
		case <-ctx.Done():
			return nil, late, ctx.Err()
		case <-ticks.C:
		}
		before := progress
		progress = opts.progress()
		if progress == before {
			return nil, late, context.DeadlineExceeded
		}
		late = true
		if opts.Slow != nil {
			opts.Slow(c.ID)
		}
	}
}

func (o Options) progress() int64 {
	if o.Progress == nil {
		return 0
	}
	return o.Progress()
}

// observe verifies the resources of one control.
func observe(ctx context.Context, b *baseline.Baseline, c control.Control, h host.Host, stage control.Stage) (obs []control.Observation) {
	defer func() {
		if p := recover(); p != nil {
			obs = append(obs, unknown(c, fmt.Errorf("panic: %v\n%s", p, debug.Stack())))
		}
	}()
	obs = make([]control.Observation, 0, 2*len(c.Resources)) // a file, and what is in effect
	for _, res := range c.Resources {
		obs = append(obs, compareFragments(b, res, h)...)
		if stage < c.Stage {
			obs = append(obs, res.Verify(ctx, h, control.StageImage)...)
			obs = append(obs, pending(res, c.Stage))
			continue
		}
		obs = append(obs, explainAbsent(res, res.Verify(ctx, h, stage), h)...)
	}
	return obs
}
