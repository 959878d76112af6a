//go:build slow

package fleet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/promtest"
)

// BenchmarkThousandNodes writes the fleet's page from a Prometheus that scrapes a thousand nodes every 15 s.
func BenchmarkThousandNodes(b *testing.B) {
	const size = 1000
	address, series := serveNodes(b)
	var config strings.Builder
	config.WriteString("global: {scrape_interval: 15s, scrape_timeout: 10s}\nscrape_configs:\n  - job_name: strongroom\n    static_configs:\n")
	for i := range size {
		fmt.Fprintf(&config, "      - {targets: [%q], labels: {instance: 'node-%d:9810', __metrics_path__: /%d}}\n", address, i, i)
	}
	prometheus := promtest.Start(b, config.String(), filepath.Join(b.TempDir(), "data"))
	eventually.True(b, "each node was scraped three times", 5*time.Minute, func() bool {
		return valueOf(prometheus, "count(sum_over_time(up[5m]) >= 3)") == size
	})
	if up := valueOf(prometheus, "sum(up)"); up != size {
		b.Errorf("%g nodes are up", up)
	}
	if samples := valueOf(prometheus, "sum(scrape_samples_scraped)"); samples != float64(size*series) {
		b.Errorf("%g samples in a round, want %d", samples, size*series)
	}

	for b.Loop() {
		f, err := Prometheus{URL: prometheus, Job: "strongroom", Window: time.Hour}.Query(b.Context(), time.Now(), nil)
		must.NoError(b, err)
		must.NoError(b, WriteHTML(io.Discard, f))
		if len(f.Nodes) != size {
			b.Fatalf("the page has %d nodes", len(f.Nodes))
		}
	}
	b.ReportMetric(valueOf(prometheus, "max(max_over_time(scrape_duration_seconds[5m]))"), "s/longest-scrape")
	b.ReportMetric(float64(series), "series/node")
}

// serveNodes returns the address of a server whose path /N has the metrics of node-N, with the whole catalogue, and their number.
func serveNodes(b *testing.B) (address string, series int) {
	baseline := checktest.Compile(b, checktest.Profile())
	result := check.Run(b.Context(), baseline, "digest", checktest.Node(b, baseline), control.StageMember, check.Options{})
	e := telemetry.NewExporter(telemetry.Build{Version: "v", Revision: "r"})
	e.SetGate(true)
	e.SetNode(telemetry.Node{ID: "node-NUMBER", Cluster: "prod", Seal: "transit"})
	e.SetTLSExpiry("node", time.Now().Add(time.Hour))
	e.SetJoin(telemetry.Join{State: telemetry.JoinReady})
	e.SetReport(report.New(result, "1.2.3"), false)
	page := httptest.NewRecorder()
	agent := e.Handler(telemetry.Probes{Alive: func() error { return nil }}, nil, slog.New(slog.DiscardHandler))
	agent.ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range bytes.Lines(page.Body.Bytes()) {
		if line[0] != '#' {
			series++
		}
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		_, _ = w.Write(bytes.ReplaceAll(page.Body.Bytes(), []byte("NUMBER"), []byte(strings.TrimPrefix(r.URL.Path, "/"))))
	}))
	b.Cleanup(server.Close)
	return server.Listener.Addr().String(), series
}

// valueOf returns -1 unless the expression has one value.
func valueOf(prometheus, expression string) float64 {
	answer := must.Get(http.Get(prometheus + "/api/v1/query?query=" + url.QueryEscape(expression)))
	defer answer.Body.Close()
	var out struct {
		Data struct{ Result []struct{ Value [2]any } }
	}
	if err := json.NewDecoder(answer.Body).Decode(&out); err != nil || len(out.Data.Result) != 1 {
		return -1
	}
	return must.Get(strconv.ParseFloat(fmt.Sprint(out.Data.Result[0].Value[1]), 64))
}
