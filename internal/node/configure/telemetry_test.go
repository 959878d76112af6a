package configure_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const receivers = `
telemetry {
  statsd_address = "127.0.0.1:8125"
  otlp_endpoint  = "https://127.0.0.1:4318"
  basic_auth     = { prometheus = "$2a$10$0tZqMNIP9JH0u7p042tPJeUcMCYX2l8dKPs/zyn/s98iSbfs4cU0e" }
`

func unconfigured(t *testing.T, o configure.Options) (id node.Identity) {
	t.Helper()
	if _, err := configure.Run(context.Background(), o); err == nil {
		t.Fatal("configure has succeeded")
	}
	must.NoError(t, json.Unmarshal([]byte(read(t, o.Root, node.UnconfiguredPath)), &id))
	return id
}

func TestFailedRunTellsTheAgentWhereToPush(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	want := node.Identity{ClusterName: "test", ClusterAddr: "https://10.0.2.15:8201", Seal: "shamir", Telemetry: node.Telemetry{
		StatsDAddress: "127.0.0.1:8125", OTLPEndpoint: "https://127.0.0.1:4318", OTLPCA: string(ca.PEM), DisableHostname: true,
	}}
	require := func(t *testing.T, want, got node.Identity) {
		t.Helper()
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
	newMachine := func(t *testing.T, more string) configure.Options {
		o, _, _ := machine(t, nodetest.Credentials(ca, config+receivers+more+"}\n", "node.example"))
		return o
	}

	t.Run("without a key", func(t *testing.T) {
		o := newMachine(t, "")
		must.NoError(t, os.Remove(filepath.Join(o.Credentials, node.CredentialKey)))
		require(t, want, unconfigured(t, o))
		first := must.Get(os.Stat(filepath.Join(o.Root, node.UnconfiguredPath)))
		unconfigured(t, o)
		if !os.SameFile(first, must.Get(os.Stat(filepath.Join(o.Root, node.UnconfiguredPath)))) {
			t.Error("the next attempt has replaced the file, which restarts the pushes")
		}
	})
	t.Run("without an address", func(t *testing.T) {
		o := newMachine(t, "")
		o.Resolve = func(string) (string, error) { return "", errors.New("no interface") }
		want := want
		want.ClusterAddr = ""
		require(t, want, unconfigured(t, o))
	})
	t.Run("without the collector's CA", func(t *testing.T) {
		want := want
		want.Telemetry.OTLPCA = ""
		require(t, want, unconfigured(t, newMachine(t, "otlp_ca = \"file:/etc/missing.pem\"\n")))
	})
	t.Run("after a reboot of a member", func(t *testing.T) {
		o := newMachine(t, "")
		want := want
		want.NodeID = must.Get(configure.Run(context.Background(), o)).NodeID
		must.NoError(t, os.RemoveAll(filepath.Join(o.Root, "run/hostcheck")))
		must.NoError(t, os.Remove(filepath.Join(o.Credentials, node.CredentialKey)))
		require(t, want, unconfigured(t, o))
	})
}

// The reason becomes part of the report, and so of the events that the agent pushes.
func TestReasonOfAFailedDownloadContainsNoSecret(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "refused "+r.URL.String(), http.StatusForbidden)
	}))
	defer server.Close()
	text := config + receivers + "}\ntls { key = \"" + server.URL + "/tls.key?signature=hunter2\" }\n"
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), text, "node.example"))
	o.RootCAs = server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	_, err := configure.Run(context.Background(), o)
	if err == nil || !strings.Contains(err.Error(), "403") {
		t.Fatalf("got %v, want the server's refusal", err)
	}
	if told := hints.Render(err) + read(t, o.Root, node.UnconfiguredPath); strings.Contains(told, "hunter2") {
		t.Errorf("the signature leaves the node: %s", told)
	}
}
