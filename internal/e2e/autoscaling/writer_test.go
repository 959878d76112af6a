package autoscaling_test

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
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	// applications is how many clients write. Each keeps one connection, so most of the time every node has some.
	applications = 8
	writePause   = time.Second
	// serviceLimit is how long a test waits for a cluster that should serve.
	serviceLimit = 5 * time.Minute
)

// writer is a few applications with Vault's own client and its defaults: two retries, and a connection that is reused.
// They write one new secret after the other through the load balancer.
type writer struct {
	t      *testing.T
	reader *api.Client
	stop   func()

	mu           sync.Mutex
	acknowledged []string
	failures     []string // since the last call of failed
}

// newClient returns a client of the load balancer, with a connection of its own.
func newClient(t *testing.T, tls api.TLSConfig, token string) *api.Client {
	config := api.DefaultConfig()
	config.Address = address
	must.NoError(t, config.ConfigureTLS(&tls))
	client := must.Get(api.NewClient(config))
	client.SetToken(token)
	return client
}

// startWriter uses an admin's token to mount an engine, and to give the applications a token that outlasts the test.
func startWriter(t *testing.T, ca []byte, adminToken string) *writer {
	t.Helper()
	ctx := t.Context()
	tls := api.TLSConfig{CACertBytes: ca}
	admin := newClient(t, tls, adminToken)
	must.NoError(t, admin.Sys().MountWithContext(ctx, "written", &api.MountInput{Type: "kv"}))
	must.NoError(t, admin.Sys().PutPolicyWithContext(ctx, "writer", `path "written/*" { capabilities = ["create", "update", "read", "list"] }`))
	created, err := admin.Auth().Token().CreateOrphanWithContext(ctx, &api.TokenCreateRequest{Policies: []string{"writer"}, TTL: "8h"})
	must.NoError(t, err)

	w := &writer{t: t, reader: newClient(t, tls, created.Auth.ClientToken)}
	ctx, cancel := context.WithCancel(ctx)
	var writing sync.WaitGroup
	for application := range applications {
		client := newClient(t, tls, created.Auth.ClientToken)
		writing.Go(func() { w.write(ctx, client, application) })
	}
	w.stop = func() {
		cancel()
		writing.Wait()
	}
	t.Cleanup(w.stop)
	return w
}

func (w *writer) write(ctx context.Context, client *api.Client, application int) {
	count := 0
	for range wait.Every(writePause).Attempts(ctx) {
		count++
		name := fmt.Sprint(application, "-", count)
		began := time.Now()
		_, err := client.Logical().WriteWithContext(ctx, "written/"+name, map[string]any{"name": name})
		if ctx.Err() == nil {
			w.record(name, began, err)
		}
	}
}

func (w *writer) record(name string, began time.Time, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		w.acknowledged = append(w.acknowledged, name)
		return
	}
	reason := strings.Join(strings.Fields(hints.Render(err)), " ")
	w.failures = append(w.failures, fmt.Sprintf("from %s to %s: %s", began.Format(time.TimeOnly), time.Now().Format(time.TimeOnly), reason))
}

func (w *writer) written() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// failed returns the requests that have failed since the last call, in spite of the client's retries.
func (w *writer) failed() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	failures := w.failures
	w.failures = nil
	return failures
}

// requireNoFailure requires that the cluster serves, and that no request has failed since the last check.
func (w *writer) requireNoFailure(during string) {
	w.t.Helper()
	w.requireWrites()
	if failures := w.failed(); len(failures) > 0 {
		w.t.Errorf("%d requests have failed during %s:\n%s", len(failures), during, strings.Join(failures, "\n"))
	}
}

// requireRecovery is for the end of an outage. It requires that the cluster serves again, and logs what has failed.
func (w *writer) requireRecovery(from string) {
	w.t.Helper()
	w.requireWrites()
	w.t.Logf("%d requests have failed during %s", len(w.failed()), from)
}

// requireWrites requires that each application's next write is acknowledged, and that the cluster lists all earlier ones.
func (w *writer) requireWrites() {
	w.t.Helper()
	earlier := w.written()
	eventually.True(w.t, "every application writes", serviceLimit, func() bool {
		writers := map[string]bool{}
		for _, name := range w.written()[len(earlier):] {
			application, _, _ := strings.Cut(name, "-")
			writers[application] = true
		}
		return len(writers) == applications
	})
	var listed *api.Secret
	eventually.Succeeds(w.t, "list the secrets", serviceLimit, func() (err error) {
		listed, err = w.reader.Logical().ListWithContext(w.t.Context(), "written")
		return err
	})
	present := map[any]bool{}
	for _, name := range listed.Data["keys"].([]any) {
		present[name] = true
	}
	if lost := slices.DeleteFunc(earlier, func(name string) bool { return present[name] }); len(lost) > 0 {
		w.t.Fatalf("these acknowledged writes are lost: %v", lost)
	}
}

// verify stops the applications, and reads every acknowledged write.
func (w *writer) verify() {
	w.t.Helper()
	w.stop()
	for _, name := range w.written() {
		secret, err := w.reader.Logical().ReadWithContext(w.t.Context(), "written/"+name)
		must.NoError(w.t, err)
		if secret == nil || secret.Data["name"] != name {
			w.t.Fatalf("the acknowledged write %s reads as %+v", name, secret)
		}
	}
	w.t.Logf("all %d acknowledged writes can be read", len(w.written()))
}
