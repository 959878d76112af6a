package check

import (
	"context"
	"fmt"
	"runtime/debug"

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

// check gives the observations of a control. When the context ends first, ok is false and the worker has been stopped.
func (w worker) check(ctx context.Context, c control.Control) (obs []control.Observation, ok bool) {
	done := make(chan []control.Observation, 1)
	w.controls <- job{ctx, c, done}
	select {
	case obs := <-done:
		return obs, true
	case <-ctx.Done():
		w.end()
		return []control.Observation{unknown(c, fmt.Errorf("check did not finish: %w", ctx.Err()))}, false
	}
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
