//go:build boot

package boot

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/lab"
)

// requireScraped has a real Prometheus scrape the nodes, and requires that it has each one's verdict: fail for nodes that are not members, pass for the others.
func requireScraped(t *testing.T, ctx context.Context, c *lab.Cluster) {
	t.Helper()
	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: needs Debian's package prometheus (make deps)")
	}
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	// A scrape that times out costs a new TLS handshake, so a short interval overloads emulated nodes for good.
	config := "global:\n  scrape_interval: 15s\n  scrape_timeout: 15s\nscrape_configs:\n"
	for _, m := range c.Members() {
		config += fmt.Sprintf("- job_name: %s\n  scheme: https\n  tls_config: {ca_file: %s, server_name: %s}\n  static_configs: [{targets: [%q]}]\n",
			m.Name(), ca, m.Lease().Host(), m.Running().Address(c.Services().Telemetry))
	}
	for name, content := range map[string][]byte{ca: c.CA(), filepath.Join(dir, "prometheus.yml"): []byte(config)} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := free.Addr().String()
	free.Close()
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	var log bytes.Buffer
	cmd := exec.CommandContext(running, program, "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address)
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cancel()
	want := map[string]string{}
	for _, m := range c.Members() {
		want[m.Name()] = "fail"
		if m.Passed() {
			want[m.Name()] = "pass"
		}
	}
	var got map[string]string
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(clusterPollInterval) {
		if got = verdictsOf(address); fmt.Sprint(got) == fmt.Sprint(want) {
			t.Logf("Prometheus: %v", got)
			return
		}
	}
	cancel()
	cmd.Wait()
	t.Errorf("Prometheus has the verdicts %v, want %v\n%s", got, want, log.String())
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
