//go:build slow

package configure_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// validatingInRequest is an authority that validates a name before it responds to the request for the challenge, as
// step-ca does. It goes on validating when the client gives up. It refuses to sign, which shows that it was asked to.
type validatingInRequest struct {
	validate func() (valid bool)
	valid    sync.Map // of names
}

func (a *validatingInRequest) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	base, name := "https://"+r.Host, path.Base(r.URL.Path)
	w.Header().Set("Replay-Nonce", "nonce")
	w.Header().Set("Location", base+"/order")
	var body object
	switch kind, _, _ := strings.Cut(r.URL.Path[1:], "/"); kind {
	case "directory":
		body = object{"newNonce": base + "/nonce", "newAccount": base + "/account", "newOrder": base + "/new-order"}
	case "new-order":
		w.WriteHeader(http.StatusCreated)
		body = object{"authorizations": []string{base + "/name/a.example", base + "/name/b.example"}}
	case "name":
		body = object{
			"status": "pending", "identifier": object{"type": "dns", "value": name},
			"challenges": []object{{"type": "http-01", "token": name, "url": base + "/challenge/" + name}},
		}
		if _, valid := a.valid.Load(name); valid {
			body["status"] = "valid"
		}
	case "challenge":
		if a.validate() {
			a.valid.Store(name, true)
		}
	case "order":
		w.WriteHeader(http.StatusForbidden)
		body = object{"type": "urn:ietf:params:acme:error:unauthorized", "detail": "all names were validated"}
	}
	_ = json.NewEncoder(w).Encode(body)
}

// order returns the error of an order for two names, which may take as long as limit.
func (a *validatingInRequest) order(t *testing.T, limit time.Duration) error {
	server := httptest.NewTLSServer(a)
	t.Cleanup(server.Close)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	client := issue.Client{Now: time.Now, Account: filepath.Join(t.TempDir(), "acme.json")}
	reader := reference.Reader{RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
	issuer := node.Issuer{ACME: &node.ACMEIssuer{Directory: server.URL + "/directory"}}
	_, _, err := client.Certificate(ctx, issuer, reader, []string{"a.example", "b.example"})
	return err
}

func TestACMEAuthorityThatWaitsForAClosedPortGetsTheHintForThatPort(t *testing.T) {
	t.Parallel()
	if !nstest.Inside(t) {
		return
	}
	a := &validatingInRequest{validate: func() bool { <-t.Context().Done(); return false }}
	err := a.order(t, 8*time.Second)
	if err == nil || !strings.Contains(hints.Render(err), "firewall.acme_servers") || strings.Contains(hints.Render(err), "egress") {
		t.Errorf("got %v, want the hint for firewall.acme_servers", err)
	}
}

func TestACMEValidationMayTakeLongerThanARequest(t *testing.T) {
	t.Parallel()
	if !nstest.Inside(t) {
		return
	}
	a := &validatingInRequest{validate: func() bool { time.Sleep(11 * time.Second); return true }}
	if err := a.order(t, time.Minute); err == nil || !strings.Contains(hints.Render(err), "all names were validated") {
		t.Errorf("got %v, want that the node asks for its certificate", err)
	}
}
