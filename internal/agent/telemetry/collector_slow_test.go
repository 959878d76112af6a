//go:build slow

package telemetry_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// OpenTelemetry's own collector takes metrics and entries, by mutual TLS, and shows what it has understood.
func TestRealCollector(t *testing.T) {
	program := tooltest.Build(t, "otelcol")
	address := porttest.Address(t, "127.0.0.1")
	dir := t.TempDir()
	ca := certtest.NewCA(t, certtest.Today())
	o := shown(t, ca)
	o.Endpoint = "https://" + address
	theirs := nodetest.Credentials(ca, "", "127.0.0.1")
	config := fmt.Sprintf(`receivers:
  otlp:
    protocols:
      http:
        endpoint: %s
        tls: {cert_file: %[2]s/tls.crt, key_file: %[2]s/tls.key, client_ca_file: %[2]s/ca.crt}
exporters:
  debug: {verbosity: detailed}
service:
  telemetry: {metrics: {level: none}}
  pipelines:
    metrics: {receivers: [otlp], exporters: [debug]}
    logs: {receivers: [otlp], exporters: [debug]}
`, address, dir)
	for name, content := range map[string][]byte{"tls.crt": theirs.Cert, "tls.key": theirs.Key.Reveal(), "ca.crt": ca.PEM, "config.yaml": []byte(config)} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	collector := proctest.Start(t, exec.Command(program, "--config", filepath.Join(dir, "config.yaml")))
	collector.AwaitOutput(t, "Everything is ready")
	said := collector.Log
	e := verifiedNode()
	e.SetNode(telemetry.Node{ID: "i-1", Cluster: "prod"})
	e.SetReport(document(nil), false)
	j, _ := recorder()
	pushes(t, e, o, j, quiet)
	for _, text := range []string{"Name: hostcheck_gate_open", "Name: hostcheck_run_duration_seconds", "service.instance.id: Str(i-1)", "AggregationTemporality: Cumulative"} {
		eventually.True(t, "it has understood "+text, time.Minute, func() bool { return strings.Contains(said.String(), text) })
	}
	if err := j.Report(document(nil)); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"Body: Str(memory-swap-off: fail", "strongroom.control: Str(memory-swap-off)", "SeverityNumber: Fatal(21)"} {
		eventually.True(t, "it has understood "+text, time.Minute, func() bool { return strings.Contains(said.String(), text) })
	}
}
