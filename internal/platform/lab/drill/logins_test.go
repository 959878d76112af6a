package drill

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// After a lock-out or a new root CA, the roles trust a login CA that is not in keys/ca.pem.
func TestLostLoginsLeaveNoEarlierCAInARole(t *testing.T) {
	root := certtest.NewCA(t, certtest.Today())
	login := root.Intermediate(certtest.Today())
	role := map[string]any{"token_policies": []string{policies.Agent}, "certificate": string(slices.Concat(root.PEM, login.PEM))}
	api := func(_ context.Context, method, path string, in, out any) error {
		switch {
		case strings.HasSuffix(path, "?list=true"):
			return json.Unmarshal([]byte(`{"data": {"keys": ["node"]}}`), out)
		case method == http.MethodGet:
			return json.Unmarshal(must.Get(json.Marshal(map[string]any{"data": role})), out)
		case method == http.MethodPost:
			return json.Unmarshal(must.Get(json.Marshal(in)), &role)
		}
		return nil
	}

	must.Get(loseLogins(t.Context(), api, "cert"))
	left := certificatesOf([]byte(role["certificate"].(string)))
	if len(left) != 1 || left[0].Subject.CommonName != "A CA whose key is lost" {
		t.Errorf("the role trusts %d CAs, first %s", len(left), left[0].Subject)
	}
}
