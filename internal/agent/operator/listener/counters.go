package listener

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
)

// counters keeps the file of [operator.Counters] up to date.
type counters struct {
	path    string
	log     *slog.Logger
	changed chan struct{}

	mu sync.Mutex
	operator.Counters
}

// newCounters continues with the numbers from before a restart of the service.
func newCounters(path string, log *slog.Logger) *counters {
	c := &counters{path: path, log: log, changed: make(chan struct{}, 1)}
	if before, _ := operator.ReadCounters(path); before != nil {
		c.Counters = *before
	}
	// Prometheus sees no increase in a series that begins with 1, and alerts are about these.
	for _, op := range operator.Operations() {
		if op.Effect == operator.Destroys {
			c.add(operator.Count{Operation: op.Name, Role: string(op.Role), Result: "ok"})
		}
	}
	return c
}

func (c *counters) count(operation string, role operator.Role, result string) {
	c.add(operator.Count{Operation: operation, Role: cmp.Or(string(role), "none"), Result: result, Total: 1})
	switch operator.Code(result) {
	case operator.Unauthenticated, operator.Forbidden, operator.Repeated, operator.TooLarge:
		c.change(func() { c.LastRefusal = time.Now().UTC() })
	}
}

func (c *counters) add(more operator.Count) {
	c.change(func() {
		i := slices.IndexFunc(c.Requests, func(n operator.Count) bool {
			return n.Operation == more.Operation && n.Role == more.Role && n.Result == more.Result
		})
		if i < 0 {
			c.Requests = append(c.Requests, more)
		} else {
			c.Requests[i].Total += more.Total
		}
	})
}

func (c *counters) countReach() { c.change(func() { c.Reached++ }) }

func (c *counters) setExpiry(t time.Time) { c.change(func() { c.CAExpiry = t }) }

func (c *counters) setClientClock(s timekeeper.Sample) { c.change(func() { c.ClientClock = s }) }

func (c *counters) change(apply func()) {
	c.mu.Lock()
	apply()
	c.mu.Unlock()
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// save writes the file after each change, at most ten times a second, and once more when the context ends.
func (c *counters) save(ctx context.Context) {
	for range wait.Every(interval).Attempts(ctx) {
		select {
		case <-c.changed:
		case <-ctx.Done():
		}
		c.write()
	}
	c.write()
}

func (c *counters) write() {
	c.mu.Lock()
	content, err := json.Marshal(c.Counters)
	c.mu.Unlock()
	if err == nil {
		err = atomicfile.WriteFile(c.path, content, 0o644)
	}
	if err != nil {
		c.log.Warn("cannot write the counters of requests", "error", err)
	}
}
