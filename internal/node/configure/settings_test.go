package configure_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

var withConsul = deployment{server: "vault", blocks: `server {
  listener "tcp" { http_read_timeout = "1m" }
  service_registration "consul" {
    address       = "https://CONSUL"
    token         = "credential:strongroom.consul.token"
    tls_cert_file = "credential:strongroom.consul.client.crt"
    tls_key_file  = "credential:strongroom.consul.client.key"
  }
}`}

const tokenFile = "run/vault/settings/consul-token.secret"

func TestConsulTokenIsOnlyInItsFile(t *testing.T) {
	o, b := withConsul.prepare(t, certtest.NewCA(t, certtest.Today()))
	var log strings.Builder
	o.Log = slog.New(hints.NewTextHandler(&log, nil))
	elsewhere := configured(t, o, b) + read(t, o.Root, "run/hostcheck/node.json") + log.String()
	if got := read(t, o.Root, tokenFile); got != consulToken || strings.Contains(elsewhere, consulToken) {
		t.Errorf("the file contains %q, and the others:\n%s", got, elsewhere)
	}
	if !strings.Contains(log.String(), "ends the restore of a snapshot") {
		t.Errorf("the notice is not in the log:\n%s", log.String())
	}
}

func TestWrongFilesOfTheServerBlockAreRefused(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	_, otherKey := ca.Issue(certtest.Today(), "other.example")
	for credential, c := range map[string]struct{ content, want string }{
		"consul.client.key": {string(otherKey), "tls_key_file is not the key of tls_cert_file"},
		"consul.client.crt": {"hunter2", "server: service_registration.consul.tls_cert_file"},
		"consul.token":      {"hunter2\nhunter3", "server: service_registration.consul.token"},
	} {
		o, _ := withConsul.prepare(t, ca)
		put(t, o.Credentials, "strongroom."+credential, c.content)
		_, err := configure.Run(t.Context(), o)
		if err == nil || !strings.Contains(hints.Render(err), c.want) || strings.Contains(hints.Render(err), "hunter") {
			t.Errorf("%s: got %v, want %s", credential, err, c.want)
		}
	}
}

func TestRenewalReplacesTheConsulTokenUntilTheServerHasReloaded(t *testing.T) {
	o, b := withConsul.prepare(t, certtest.NewCA(t, certtest.Today()))
	configured(t, o, b)
	put(t, o.Credentials, "strongroom.consul.token", "the-next-token")
	for _, step := range []struct {
		failure error
		reloads int
		token   string
	}{{errors.New("no reload"), 1, consulToken}, {nil, 1, "the-next-token"}, {nil, 0, "the-next-token"}} {
		reloads := 0
		_, err := configure.Renew(t.Context(), o, func(context.Context) error { reloads++; return step.failure })
		if got := read(t, o.Root, tokenFile); !errors.Is(err, step.failure) || reloads != step.reloads || got != step.token {
			t.Fatalf("%+v: got %v, %d reloads and %q", step, err, reloads, got)
		}
	}
}
