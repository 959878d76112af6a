package auditdevice

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

// In a page, N is the number of audited requests.
const (
	total   = "# TYPE my_audit_audit_log_request summary\nmy_audit_audit_log_request_count N\n"
	useFile = total + "my_audit_audit_file__log_request_count{host=\"a b\"} N\n"
)

func TestUnusedDevicesAreThoseWhoseCountStandsStill(t *testing.T) {
	two := Table{"file/": {}, "syslog/": {}}
	for name, c := range map[string]struct {
		listed, current Table
		page, want      string
		public          bool
	}{
		"both are used":           {listed: two, page: useFile + "my_audit_audit_syslog__log_request_count N\n"},
		"never opened":            {listed: two, page: useFile, want: "syslog/"},
		"open in an earlier term": {listed: two, page: useFile + "my_audit_audit_syslog__log_request_count 1e+06\n", want: "syslog/"},
		"public metrics":          {listed: two, page: useFile, public: true, want: "syslog/"},
		"just disabled":           {listed: two, current: Table{"file/": {}}, page: useFile},
		"no counts":               {listed: two, page: total},
		"no count moves":          {listed: two, page: strings.ReplaceAll(useFile, "N", "7")},
		"a filter":                {listed: Table{"file/": {}, "few/": {Options: map[string]string{"filter": "a == b"}}}, page: useFile},
		"a fallback":              {listed: Table{"file/": {}, "few/": {Options: map[string]string{"fallback": "true"}}}, page: useFile},
		"a path without a metric": {listed: Table{"file/": {}, "it's/": {}}, page: useFile},
		"paths with a common end": {listed: Table{"file/": {}, "audit-file/": {}}, page: total + "my_audit_audit_audit_file__log_request_count N\n", want: "file/"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.current == nil {
				c.current = c.listed
			}
			var audited atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				isMetrics := r.URL.Path == "/v1/sys/metrics"
				if !isMetrics || !c.public {
					audited.Add(1)
				}
				if isMetrics {
					fmt.Fprint(w, strings.ReplaceAll(c.page, "N", fmt.Sprint(audited.Load())))
					return
				}
				must.Do(json.NewEncoder(w).Encode(map[string]Table{"data": c.current}))
			}))
			defer server.Close()
			got, err := Unused(t.Context(), vault.New(vault.Options{Address: server.URL, Timeout: time.Minute}), nil, c.listed)
			if err != nil || strings.Join(got, " ") != c.want {
				t.Errorf("got %q, %v, want %q", got, err, c.want)
			}
		})
	}
}

func FuzzParseCounts(f *testing.F) {
	f.Add(useFile)
	f.Add(strings.ReplaceAll(useFile, "N", "7"))
	f.Fuzz(func(t *testing.T, page string) {
		found, _ := parseCounts(strings.NewReader(page))
		for name := range found {
			if !strings.Contains(page, name+"_log_request_count") {
				t.Errorf("the page has no count of %q", name)
			}
		}
	})
}

func BenchmarkParseCounts(b *testing.B) {
	page := strings.Repeat("vault_route_read_secret_{quantile=\"0.5\"} 0.25\n", 50_000) + strings.ReplaceAll(useFile, "N", "7")
	for b.Loop() {
		must.Get(parseCounts(strings.NewReader(page)))
	}
}
