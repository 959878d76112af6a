//go:build slow

package autoscaling_test

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/writertest"
)

const (
	// applications is how many clients write. Each keeps one connection, so most of the time every node has some.
	applications = 8
	// serviceLimit is how long a test waits for a cluster that should serve.
	serviceLimit = 5 * time.Minute
)

// writer is a few applications with Vault's own client and its defaults: two retries, and a connection that is reused.
type writer struct {
	*writertest.Writer
	t *testing.T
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
	must.NoError(t, admin.Sys().MountWithContext(ctx, writertest.Engine, &api.MountInput{Type: "kv-v2"}))
	must.NoError(t, admin.Sys().PutPolicyWithContext(ctx, "writer", writertest.Policy))
	created, err := admin.Auth().Token().CreateOrphanWithContext(ctx, &api.TokenCreateRequest{Policies: []string{"writer"}, TTL: "8h"})
	must.NoError(t, err)

	connect := func() *api.Client { return newClient(t, tls, created.Auth.ClientToken) }
	w := &writer{writertest.Start(t, writertest.Options{Connect: connect, Applications: applications, Pause: time.Second}), t}
	w.requireRecovery("the start of the engine")
	return w
}

// requireNoFailure requires that the cluster serves, and that no request has failed since the last check, in spite of the
// client's retries.
func (w *writer) requireNoFailure(during string) {
	w.t.Helper()
	w.RequireAllKept(w.t)
	if failures := w.Failures(); len(failures) > 0 {
		w.t.Errorf("%d requests have failed during %s:\n%s", len(failures), during, strings.Join(failures, "\n"))
	}
}

// requireRecovery is for the end of an outage. It requires that the cluster serves again, and logs what has failed.
func (w *writer) requireRecovery(from string) {
	w.t.Helper()
	w.RequireAllKept(w.t)
	w.t.Logf("%d requests have failed during %s", len(w.Failures()), from)
}
