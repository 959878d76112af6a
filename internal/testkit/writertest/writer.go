// Package writertest has applications write one new secret after the other, and requires that a cluster keeps each write
// that it has acknowledged. The cluster needs a KV engine of version 2 at secret.
package writertest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// Engine is the path of the KV engine, and Folder contains the secrets within it.
	Engine = "secret"
	Folder = "numbered"
	// Policy allows what a writer does. A client that repeats a request needs update.
	Policy = `path "secret/*" { capabilities = ["create", "update", "read", "list"] }`
)

// Options describe the applications.
type Options struct {
	// Connect returns a new client with a token. It is called again after each failure, from any goroutine.
	Connect func() *api.Client
	// Applications is the number of clients that write at the same time. The default is 1.
	Applications int
	// Pause is between the writes of one application. The default is half a second.
	Pause time.Duration
}

// Writer remembers the names of the secrets that were acknowledged. The value of each secret is its name.
type Writer struct {
	options Options
	test    context.Context
	stop    func()
	read    int // so many of the acknowledged writes were read back

	mu           sync.Mutex
	attempts     int
	acknowledged []string
	successes    []int // of each application
	failures     []string
}

// Start writes until the test ends.
func Start(t testing.TB, o Options) *Writer {
	o.Applications = max(o.Applications, 1)
	if o.Pause == 0 {
		o.Pause = 500 * time.Millisecond
	}
	w := &Writer{options: o, test: t.Context(), successes: make([]int, o.Applications)}
	w.Resume()
	t.Cleanup(w.Stop)
	return w
}

// Stop returns when no request is under way.
func (w *Writer) Stop() { w.stop() }

// Resume continues after [Writer.Stop].
func (w *Writer) Resume() {
	ctx, cancel := context.WithCancel(w.test)
	var writing sync.WaitGroup
	for application := range w.options.Applications {
		writing.Go(func() { w.write(ctx, application) })
	}
	w.stop = func() {
		cancel()
		writing.Wait()
	}
}

func (w *Writer) write(ctx context.Context, application int) {
	client := w.options.Connect()
	for range wait.Every(w.options.Pause).Attempts(ctx) {
		name := w.nextName()
		began := time.Now()
		_, err := client.KVv2(Engine).Put(ctx, Folder+"/"+name, map[string]any{"name": name})
		switch {
		case err == nil:
			w.noteSuccess(application, name)
		case ctx.Err() == nil:
			w.noteFailure(began, err)
			disconnect(client)
			client = w.options.Connect()
		}
	}
	disconnect(client)
}

func (w *Writer) nextName() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.attempts++
	return fmt.Sprint(w.attempts)
}

func (w *Writer) noteSuccess(application int, name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acknowledged = append(w.acknowledged, name)
	w.successes[application]++
}

func (w *Writer) noteFailure(began time.Time, err error) {
	reason := strings.Join(strings.Fields(hints.Render(err)), " ")
	failure := fmt.Sprintf("from %s to %s: %s", began.Format(time.TimeOnly), time.Now().Format(time.TimeOnly), reason)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures = append(w.failures, failure)
}

// Written returns the names of the acknowledged secrets, in order.
func (w *Writer) Written() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// Failures describes the writes that have failed since the last call.
func (w *Writer) Failures() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	failures := w.failures
	w.failures = nil
	return failures
}

func (w *Writer) countSuccesses() []int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.successes)
}
