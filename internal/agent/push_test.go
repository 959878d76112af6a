package agent

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/collectdtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

func failingMachine(t *testing.T) *machine {
	m := newMachine(t)
	m.host = check.Fail
	m.gateSays(check.Fail)
	m.agent.Interval = 100 * time.Millisecond
	return m
}

func TestUnconfiguredNodePushesUntilItHasAnIdentity(t *testing.T) {
	first := collectdtest.Start(t, porttest.Address(t, "127.0.0.1"))
	second := collectdtest.Start(t, porttest.Address(t, "127.0.0.1"))
	write := func(path, receiver string) {
		id := node.Identity{ClusterName: "prod", ClusterAddr: "https://10.1.0.11:8201"}
		id.Telemetry.StatsDAddress = receiver
		must.NoError(t, os.WriteFile(path, must.Get(json.Marshal(id)), 0o600))
	}
	m := failingMachine(t)
	m.agent.Identity = filepath.Join(t.TempDir(), "node.json")
	m.agent.Unconfigured = filepath.Join(t.TempDir(), "unconfigured.json")
	run(t, m)
	failed := map[string]float64{
		"hostcheck.node.prod.10_1_0_11.gate_open":                         0,
		"hostcheck.node.prod.10_1_0_11.check_failed.must.memory-swap-off": 1,
	}
	write(m.agent.Unconfigured, first.Address)
	first.Await(failed)
	write(m.agent.Identity, second.Address)
	second.Await(failed)
}

// Prometheus gets the job that up writes.
func TestPrometheusHearsFromANodeWithoutCertificate(t *testing.T) {
	without, _ := run(t, failingMachine(t))
	m := failingMachine(t)
	m.agent.Credentials = nodetest.WriteCredentials(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", "127.0.0.1"))
	with, _ := run(t, m)
	eventually.True(t, "the node has a report", time.Minute, func() bool { return m.agent.Exporter.Report() != nil })

	discovery := fmt.Sprintf("static_configs: [{targets: [%q, %q]}]", without, with)
	jobs := string(must.Get(derived.Facts{Discovery: discovery}.Monitoring())["monitoring/prometheus.yml"])
	jobs = strings.ReplaceAll(jobs, "scrape_interval: 15s", "scrape_interval: 1s")
	p := startPrometheus(t, jobs[strings.Index(jobs, "  - job_name: strongroom-failures"):])
	p.wants(map[string]string{`sum(up)`: "2"})
	p.wants(map[string]string{
		`hostcheck_check_failed{instance="` + without + `",check="memory-swap-off",severity="must"}`: "1",
		`hostcheck_verdict{instance="` + without + `",hostcheck_verdict="pass"}`:                     "0",
		`hostcheck_configure_failed{instance="` + without + `"}`:                                     "0",
		`scrape_samples_scraped{instance="` + with + `"}`:                                            "0",
	})
}
