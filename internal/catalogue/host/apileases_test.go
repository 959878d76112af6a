package host

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

type leasesToken struct{}

func (leasesToken) Reveal() []byte { return []byte("token") }

func TestLeasesReuseTheMetricsOfTheSearch(t *testing.T) {
	var requests, term atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/sys/leader" {
			fmt.Fprintf(w, `{"ha_enabled": true, "is_self": %t, "active_time": "%d"}`, term.Load() >= 0, term.Load())
			return
		}
		requests.Add(1)
		fmt.Fprintln(w, "vault_expire_num_leases 7")
	}))
	defer server.Close()
	now := time.Now()
	api := NewAPI(APIOptions{Address: server.URL, Token: leasesToken{}, Sparing: true, Now: func() time.Time { return now }})
	expect := func(when string, wantErr error, wantRequests int64) {
		t.Helper()
		_, err := api.Leases(t.Context())
		if !errors.Is(err, wantErr) || requests.Load() != wantRequests {
			t.Errorf("%s: %d requests, error %v", when, requests.Load(), err)
		}
	}

	expect("at first", errLeasesUnknown, 0)
	now = now.Add(askInterval)
	if _, err := api.tokenCounts(t.Context()); err != nil {
		t.Fatal(err)
	}
	now = now.Add(2 * askInterval)
	expect("after a search", nil, 1)
	now = now.Add(askInterval)
	expect("without a search", nil, 2)
	term.Store(-1)
	expect("on a standby", ErrStandby, 2)
	term.Store(1)
	expect("in a new term", errLeasesUnknown, 2)
}
