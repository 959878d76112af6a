//go:build boot && slow

package boot

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// requireScraped has a real Prometheus scrape the nodes, and requires that it has each one's verdict: fail for nodes that are not members, pass for the others.
func requireScraped(t *testing.T, ctx context.Context, c *vmcluster.Cluster) {
	t.Helper()
	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: needs Debian's package prometheus (make deps)")
	}
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	own := filepath.Join(dir, "operator.pem")
	admin := c.Access().Operators.Admin
	// A scrape that times out costs a new TLS handshake, so a short interval overloads emulated nodes for good.
	config := "global:\n  scrape_interval: 15s\n  scrape_timeout: 15s\nscrape_configs:\n"
	for _, m := range c.Members() {
		config += fmt.Sprintf("- job_name: %s\n  scheme: https\n  tls_config: {ca_file: %s, cert_file: %s, key_file: %s, server_name: %s}\n  static_configs: [{targets: [%q]}]\n",
			m.Name(), ca, own, own, m.Lease().Host(), m.Running().Address(c.Services().Telemetry))
	}
	for name, content := range map[string][]byte{ca: c.CA(), own: slices.Concat(admin.Certificate, admin.Key), filepath.Join(dir, "prometheus.yml"): []byte(config)} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	address := porttest.Address(t, "127.0.0.1")
	prometheus := proctest.Start(t, exec.CommandContext(ctx, program, "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address))
	defer prometheus.Stop(os.Kill)
	want := map[string]string{}
	for _, m := range c.Members() {
		want[m.Name()] = "fail"
		if m.Passed() {
			want[m.Name()] = "pass"
		}
	}
	eventually.Succeeds(t, "Prometheus has the verdicts", 2*time.Minute, func() error {
		if got := verdictsOf(address); !maps.Equal(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
}

// verdictsOf queries a Prometheus for the verdict of each job.
func verdictsOf(address string) map[string]string {
	response, err := http.Get("http://" + address + "/api/v1/query?query=" + url.QueryEscape("hostcheck_verdict == 1"))
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	var answer struct {
		Data struct {
			Result []struct{ Metric map[string]string }
		}
	}
	if json.NewDecoder(response.Body).Decode(&answer) != nil {
		return nil
	}
	verdicts := map[string]string{}
	for _, r := range answer.Data.Result {
		verdicts[r.Metric["job"]] = r.Metric["hostcheck_verdict"]
	}
	return verdicts
}

// requireCleanMetrics gives the pages of every node to promtool.
func requireCleanMetrics(t *testing.T, ctx context.Context, c *vmcluster.Cluster) {
	t.Helper()
	program, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: needs Debian's package prometheus (make deps)")
	}
	for _, m := range c.Members() {
		status, page, err := m.Running().Get(ctx, c.Services().Telemetry, "/metrics")
		if err != nil || status != http.StatusOK {
			t.Fatalf("%s: status %d, %v", m.Name(), status, err)
		}
		check := exec.CommandContext(ctx, program, "check", "metrics")
		check.Stdin = bytes.NewReader(page)
		if output, err := check.CombinedOutput(); err != nil || len(bytes.TrimSpace(output)) > 0 {
			t.Errorf("promtool of %s: %v: %s", m.Name(), err, output)
		}
	}
}
