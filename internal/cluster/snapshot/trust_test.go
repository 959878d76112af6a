package snapshot

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy/proxytest"
	"github.com/strongroom/strongroom/internal/cloud/apierror"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func sinkAt(endpoint string, ca []byte) node.SnapshotSink {
	further := ""
	if ca != nil {
		further = fmt.Sprintf("ca_pem = <<EOT\n%sEOT", ca)
	}
	return must.Get(node.ParseSnapshot("node.hcl", fmt.Appendf(nil, `snapshot {
		recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
		sink "s3" {
			bucket     = "backup"
			endpoint   = %q
			access_key = "credential:strongroom.snapshot.access"
			secret_key = "credential:strongroom.snapshot.secret"
			%s
		}
	}`, endpoint, further))).Sinks[0]
}

var someUser = User{Getenv: func(string) string { return "key" }}

func requireListFails(t *testing.T, s Sink, want string) {
	t.Helper()
	_, err := s.List(t.Context())
	if got := hints.Render(err); !strings.Contains(got, want) || strings.Count(got, "hint:") != 1 || strings.Contains(got, proxytest.Password) {
		t.Errorf("got %q, want %q with one hint", got, want)
	}
}

func TestNodesAndWorkstationsTrustTheCAOfTheSink(t *testing.T) {
	store := newBucket(t)
	ca := certtest.PEM(store.Certificate())
	keys := reference.Reader{Given: map[string][]byte{"strongroom.snapshot.access": []byte("id"), "strongroom.snapshot.secret": []byte("key")}}
	for place, open := range map[string]func(node.SnapshotSink) (Sink, error){
		"node":        func(s node.SnapshotSink) (Sink, error) { return OpenSink(s, keys, nil) },
		"workstation": someUser.Open,
	} {
		t.Run(place, func(t *testing.T) {
			must.NoError(t, objectstore.Put(t.Context(), must.Get(open(sinkAt(store.URL, ca))), place, nil))
			requireListFails(t, must.Get(open(sinkAt(store.URL, nil))), "hint: set ca_pem")
			requireListFails(t, must.Get(open(sinkAt(store.URL, certtest.NewCA(t, certtest.Today()).PEM))), "hint: set ca_pem")
			byName := strings.Replace(store.URL, "127.0.0.1", "localhost", 1)
			requireListFails(t, must.Get(open(sinkAt(byName, ca))), "that the store's certificate contains")
		})
	}
}

func TestWorkstationReachesAStoreThroughItsProxy(t *testing.T) {
	store := newBucket(t)
	sink := sinkAt("https://example.com", certtest.PEM(store.Certificate()))
	proxytest.SetEnvironment(t, "HTTPS_PROXY="+proxytest.Tunnel(t, store.Listener.Addr().String()).String())
	must.Get(must.Get(someUser.Open(sink)).List(t.Context()))

	refusing := proxytest.Refusing(t, http.StatusForbidden)
	proxytest.SetEnvironment(t, "HTTPS_PROXY="+refusing.String())
	requireListFails(t, must.Get(someUser.Open(sink)), "the proxy "+refusing.Host+" refuses the connection to example.com:443")
}

func TestWorkstationDoesNotBlameTheFirewallOfTheNodes(t *testing.T) {
	closed := httptest.NewServer(nil)
	closed.Close()
	_, err := storeClient(node.SnapshotSink{}, reference.Reader{}, onWorkstation).Get("https://" + closed.Listener.Addr().String())
	if got := hints.Render(apierror.Unanswered(err)); !strings.Contains(got, "this computer reaches") || strings.Contains(got, "firewall") {
		t.Errorf("got %q", got)
	}
}

func TestCheckOfWritesLeavesNothing(t *testing.T) {
	b := newBucket(t)
	must.NoError(t, b.sink().CheckWrite(t.Context()))
	if names, n := list(t, b.sink()), unfinishedUploads(t, b.sink()); len(names) > 0 || n != 0 {
		t.Errorf("objects %v, %d unfinished uploads", names, n)
	}
}
