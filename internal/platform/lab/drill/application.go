package drill

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// engine is the KV engine that the drills write to.
	engine = "drill"
	// firstWrites make sure that there is something to lose.
	firstWrites = 20
	// mostWrites keeps the list of a forgotten drill within the limit of a response.
	mostWrites = 50_000
)

// Record is the state of the drill that is under way.
type Record struct {
	Drill string // empty: there is none
	Story string // what has happened; empty: the drill could not be staged
	// Endpoint is where the application writes.
	Endpoint Endpoint
	// LastKey numbers the attempts to write, and Acknowledged are the keys of those that have succeeded.
	LastKey      int64
	Acknowledged []int64
}

// Tracker keeps a record between the trainee's commands.
type Tracker interface {
	LoadDrill(context.Context) (Record, error)
	SaveDrill(context.Context, Record) error
}

// Application is the [Tracker] in a lab's background process. It writes to the cluster while its record has a story.
type Application struct {
	saving sync.Mutex
	stop   func() // waits for the end of the writes

	mu     sync.Mutex
	record Record
}

// NewApplication returns an application that writes to the endpoint in its record.
func NewApplication() *Application {
	return &Application{stop: func() {}}
}

// LoadDrill implements [Tracker].
func (a *Application) LoadDrill(context.Context) (Record, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.record
	r.Acknowledged = slices.Clone(r.Acknowledged)
	return r, nil
}

// SaveDrill implements [Tracker].
func (a *Application) SaveDrill(_ context.Context, r Record) error {
	a.saving.Lock()
	defer a.saving.Unlock()
	a.stop()
	a.publish(r)
	if r.Story != "" {
		a.start(r)
	}
	return nil
}

// Close stops the writes.
func (a *Application) Close() {
	a.saving.Lock()
	defer a.saving.Unlock()
	a.stop()
}

// publish never lowers the last key. A key that was used twice could hide the loss of its second write.
func (a *Application) publish(r Record) {
	a.mu.Lock()
	defer a.mu.Unlock()
	r.LastKey = max(r.LastKey, a.record.LastKey)
	a.record = r
}

// start writes in the background. It pauses for longer after a slow write, so that it does not take an emulated processor
// away from a node.
func (a *Application) start(r Record) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	a.stop = func() {
		cancel()
		<-done
	}
	go func() {
		defer close(done)
		for ctx.Err() == nil && len(r.Acknowledged) < mostWrites {
			began := time.Now()
			_ = r.write(ctx, r.Endpoint.api) // the cluster is broken on purpose
			a.publish(r)
			_ = wait.Sleep(ctx, min(200*time.Millisecond+10*time.Since(began), 5*time.Second))
		}
	}()
}

func (r *Record) write(ctx context.Context, api roles.API) error {
	r.LastKey++
	key := fmt.Sprint(r.LastKey)
	err := api(ctx, http.MethodPut, engine+"/writes/"+key, map[string]string{"value": key}, nil)
	if err == nil {
		r.Acknowledged = append(r.Acknowledged, r.LastKey)
	}
	return err
}

// fill mounts the engine, and makes the first writes.
func (r *Record) fill(ctx context.Context, api roles.API) error {
	err := api(ctx, http.MethodPost, "sys/mounts/"+engine, map[string]string{"type": "kv"}, nil)
	if err != nil && strings.Contains(err.Error(), "already in use") {
		err = nil
	}
	for err == nil && len(r.Acknowledged) < firstWrites {
		err = r.write(ctx, api)
	}
	return err
}

// lostWrites returns the acknowledged keys that the cluster lacks. It fails if the cluster accepts no further write.
func (r *Record) lostWrites(ctx context.Context, api roles.API) ([]int64, error) {
	if err := api(ctx, http.MethodPut, engine+"/last", map[string]string{"value": r.Drill}, nil); err != nil {
		return nil, fmt.Errorf("the cluster accepts no write: %w", err)
	}
	var list struct{ Data struct{ Keys []string } }
	if err := api(ctx, http.MethodGet, engine+"/writes?list=true", nil, &list); err != nil && !vault.IsNotFound(err) {
		return nil, fmt.Errorf("list the writes: %w", err)
	}
	slices.Sort(list.Data.Keys)
	return slices.DeleteFunc(slices.Clone(r.Acknowledged), func(key int64) bool {
		_, found := slices.BinarySearch(list.Data.Keys, fmt.Sprint(key))
		return found
	}), nil
}
