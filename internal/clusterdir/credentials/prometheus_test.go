package credentials

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/fleet"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/promtest"
)

// startAgent serves the agent's port of a node that has got the directory's present operator block.
func (m *team) startAgent(users map[string]string, clientCA string) *net.TCPAddr {
	block := node.Operator{Clients: node.Networks{"127.0.0.0/8"}, Revoked: must.Get(keys.ForNodes(m.dir)).Revoked}
	settings := must.Get(node.OperatorSettingsFormat.Encode(node.OperatorSettings{Block: block, CA: m.read(clusterdir.OperatorCA)}, nil))
	access := &telemetry.Access{Operators: filepath.Join(m.t.TempDir(), node.OperatorSettingsFile)}
	must.NoError(m.t, os.WriteFile(access.Operators, settings, 0o600))
	must.NoError(m.t, access.Set(users, clientCA))

	exporter := telemetry.NewExporter(telemetry.Build{})
	page := must.Get(os.Open("../../catalogue/report/testdata/fail.json"))
	defer page.Close()
	exporter.SetReport(must.Get(report.ReadJSON(page)), false)
	probes := telemetry.Probes{ServerMetrics: func(context.Context) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("vault_core_active 1\n")), nil
	}}
	quiet := slog.New(slog.DiscardHandler)
	server := telemetry.NewServer(exporter.Handler(probes, access, quiet), quiet)
	root := certtest.LoadCA(m.t, []byte(m.read(clusterdir.ClusterCA)), must.Get(m.as("alice").ReadSecret("keys/ca-key.pem.age")))
	own := must.Get(tls.X509KeyPair(root.Issue(certtest.Today(), prod.Hostname)))
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	go server.Serve(telemetry.Limit(listener, access.TLS(&tls.Config{Certificates: []tls.Certificate{own}})))
	m.t.Cleanup(func() { server.Close() })
	return listener.Addr().(*net.TCPAddr)
}

// prometheusKey returns the file that up writes for Prometheus.
func (m *team) prometheusKey() tls.Certificate {
	r := m.run("alice")
	r.Say = func(string) {}
	must.NoError(m.t, derived.CopyPrometheusKey(r))
	path := m.dir.Path(clusterdir.PrometheusFile)
	if mode := must.Get(os.Stat(path)).Mode(); mode != 0o600 {
		m.t.Errorf("the key has the mode %s", mode)
	}
	return must.Get(tls.LoadX509KeyPair(path, path))
}

func requireScrape(t *testing.T, agent net.Addr, own tls.Certificate, want int) {
	t.Helper()
	config := &tls.Config{InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	response := must.Get(client.Get("https://" + agent.String() + "/metrics/server"))
	defer response.Body.Close()
	if response.StatusCode != want {
		t.Errorf("got %s, want %d: %s", response.Status, want, must.Get(io.ReadAll(response.Body)))
	}
}

func TestPrometheusScrapesWithTheGeneratedJobs(t *testing.T) {
	t.Parallel()
	m := newTeam(t, usualKeys())
	own := m.prometheusKey()
	if time.Until(own.Leaf.NotAfter).Round(year) != 10*year {
		t.Errorf("the certificate ends on %s, want ten years", own.Leaf.NotAfter)
	}
	if role := operator.ClientOf(own.Leaf).Role; role != operator.Reader {
		t.Errorf("Prometheus has the role %q", role)
	}
	discovery := fmt.Sprintf("static_configs: [{targets: [%q]}]", m.startAgent(nil, ""))
	jobs := string(must.Get(derived.Facts{Cluster: "prod", Hostname: prod.Hostname, Discovery: discovery}.Monitoring())["monitoring/prometheus.yml"])
	jobs = strings.ReplaceAll(jobs, "../", string(m.dir)+"/")
	jobs = regexp.MustCompile(`scrape_interval: \w+`).ReplaceAllString(jobs, "scrape_interval: 1s")
	url := promtest.Start(t, "global: {scrape_interval: 1s}\n"+jobs[strings.Index(jobs, "scrape_configs"):], t.TempDir())
	for _, series := range []string{"vault_core_active", "hostcheck_gate_open"} {
		eventually.True(t, "Prometheus has "+series, time.Minute, func() bool {
			response := must.Get(http.Get(url + "/api/v1/query?query=" + series))
			defer response.Body.Close()
			return strings.Contains(string(must.Get(io.ReadAll(response.Body))), series)
		})
	}
}

func TestCertificateOfPrometheusIsReplaced(t *testing.T) {
	m := newTeam(t, usualKeys())
	m.remove(clusterdir.PrometheusKey) // as in a directory of an earlier release
	m.write(clusterdir.GrantsFile, regexp.MustCompile(`(?s),\s*"prometheus": \{.*?"ca": "[^"]*"\s*\}`).ReplaceAllString(m.read(clusterdir.GrantsFile), ""))
	m.apply("Give Prometheus the certificate")
	first := m.prometheusKey()
	requireScrape(t, m.startAgent(nil, ""), first, http.StatusOK)

	m.remove(clusterdir.PrometheusKey)
	m.apply("revoke its present one")
	second := m.prometheusKey()
	before := m.startAgent(nil, "")
	requireScrape(t, before, first, http.StatusForbidden)
	requireScrape(t, before, second, http.StatusOK)

	m.dismissBob()
	after := m.startAgent(nil, "")
	requireScrape(t, after, second, http.StatusForbidden)
	requireScrape(t, after, m.prometheusKey(), http.StatusOK)
	requireScrape(t, before, m.prometheusKey(), http.StatusOK)
}

func TestFleetAndRolloutReadReportsBesideOtherCredentials(t *testing.T) {
	m := newTeam(t, usualKeys())
	users := map[string]string{"prometheus": string(must.Get(bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)))}
	scrapers := string(certtest.NewCA(t, certtest.Today()).PEM)
	agents := []*net.TCPAddr{m.startAgent(nil, ""), m.startAgent(users, ""), m.startAgent(nil, scrapers), m.startAgent(users, scrapers)}
	m.dismissBob() // A cloud replaces the nodes that still have the earlier CA.
	agents = append(agents, m.startAgent(nil, ""))

	for _, person := range []string{"alice", "ci"} {
		a := m.as(person)
		session := must.Get(a.Connect(prod, clusterdir.Location{Nodes: []string{"127.0.0.1"}}))
		n := clusterdir.Node{Node: must.Get(session.Nodes("127.0.0.1"))[0], Status: &operator.NodeStatus{APIAddr: "https://127.0.0.1:1"}}
		server := must.Get(a.Server(clusterdir.View{Nodes: []clusterdir.Node{n}}))
		for i, agent := range agents {
			one := fleet.Cluster{Name: "prod", Size: 1, Agents: []fleet.Agent{{Address: agent.String()}}}
			found := must.Get(fleet.FromAgents(t.Context(), server.Transport, one, control.Guide{}, nil))
			if problem := found.Nodes[0].Problem; problem != "" {
				t.Errorf("fleet of %s, agent %d: %s", person, i, problem)
			}
			if err := must.Get(rollout.FromMember(server, agent.Port)).Node(t.Context(), "127.0.0.1").AgentError; err != nil {
				t.Errorf("rollout of %s, agent %d: %v", person, i, err)
			}
		}
	}
}
