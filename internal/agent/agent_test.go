package agent

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/vault"
)

// health is a Vault that knows only sys/health.
type health struct {
	mu    sync.Mutex
	state map[string]any
	asked int
}

func (h *health) set(state map[string]any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.state = state
}

func (h *health) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.asked++
	if r.URL.Path != "/v1/sys/health" || r.Header.Get("X-Vault-Token") != "" {
		http.Error(w, "unexpected", http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(h.state)
}

// serve starts a Vault with a node's certificate and gives its address.
func serve(t *testing.T, h http.Handler, creds node.Credentials) string {
	t.Helper()
	cert, err := tls.X509KeyPair(creds.Cert, creds.Key.Reveal())
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(h)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{cert}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}

func TestServerProbe(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	creds := nodetest.Credentials(ca, "", "*.example.net") // loopback is not in the certificate
	vault := &health{}
	m := newMachine(t)
	probe := func(addr string, creds node.Credentials) *serverProbe {
		return newServerProbe(m.agent.Server, addr, readMaterial(nodetest.WriteCredentials(t, creds), m.agent.Log), m.agent.Log)
	}
	addr := serve(t, vault, creds)
	vault.set(map[string]any{"initialized": true, "sealed": false, "standby": true})
	p := probe(addr, creds)
	for range 5 {
		if h, err := p.check(context.Background()); err != nil || h != (telemetry.Health{Initialized: true, Standby: true}) {
			t.Error(h, err)
		}
	}
	if vault.asked != 1 {
		t.Errorf("Vault was asked %d times in a moment", vault.asked)
	}

	stranger := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", "*.example.net")
	if _, err := probe(serve(t, vault, stranger), creds).check(context.Background()); err == nil || hints.Render(err) != "Vault does not respond" {
		t.Errorf("a Vault with a stranger's certificate is believed: %v", err)
	}
	if _, err := probe(addr, node.Credentials{}).check(context.Background()); err == nil {
		t.Error("a Vault is believed without a CA")
	}
	if log := m.log.String(); !strings.Contains(log, "cannot read the health of Vault") {
		t.Errorf("the reason is not in the log:\n%s", log)
	}
}

// The release is exported, and one that is newer than this hostcheck is in the log once.
func TestExportRelease(t *testing.T) {
	creds := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", "*.example.net")
	vault, m := &health{}, newMachine(t)
	addr := serve(t, vault, creds)
	page := func(version string) string {
		vault.set(map[string]any{"initialized": true, "sealed": false, "standby": false, "version": version})
		probe := newServerProbe(m.agent.Server, addr, readMaterial(nodetest.WriteCredentials(t, creds), m.agent.Log), m.agent.Log)
		m.agent.exportRelease(t.Context(), probe)
		m.agent.exportRelease(t.Context(), probe)
		w := httptest.NewRecorder()
		m.agent.Exporter.Handler(telemetry.Probes{}, nil, m.agent.Log).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		return w.Body.String()
	}
	if got := page(""); strings.Contains(got, "hostcheck_server_info{") {
		t.Errorf("a version that is redacted:\n%s", got)
	}
	for version, known := range map[string]string{"1.21.1": "true", "99.0.0": "false"} {
		if got, want := page(version), fmt.Sprintf("hostcheck_server_info{known=%q,version=%q} 1\n", known, version); !strings.Contains(got, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	if n := strings.Count(m.log.String(), "is newer than this hostcheck knows"); n != 1 {
		t.Errorf("%d warnings:\n%s", n, m.log.String())
	}
}

func TestServerHealth(t *testing.T) {
	for body, want := range map[string]telemetry.Health{
		`{"initialized":true,"sealed":false,"standby":false}`:                                                              {Initialized: true},
		`{"initialized":false,"sealed":true,"standby":true}`:                                                               {Sealed: true, Standby: true},
		`{"initialized":true,"sealed":false,"standby":true,"performance_standby":true}`:                                    {Initialized: true, Standby: true, PerformanceStandby: true},
		`{"initialized":true,"sealed":false,"standby":false,"replication_dr_mode":"secondary"}`:                            {Initialized: true, DRSecondary: true},
		`{"initialized":true,"sealed":false,"standby":false,"replication_dr_mode":"primary","removed_from_cluster":false}`: {Initialized: true},
		`{"initialized":true,"sealed":true,"standby":true,"removed_from_cluster":true}`:                                    {Initialized: true, Sealed: true, Standby: true, Removed: true},
		`{"initialized":true,"sealed":false,"standby":true,"removed_from_cluster":true}`:                                   {Initialized: true, Standby: true, Removed: true},
		`{"initialized":true,"sealed":false,"standby":true,"removed_from_cluster":true,"ha_connection_healthy":false}`:     {Initialized: true, Standby: true, Removed: true, Cut: true},
		// It serves: it was slow to replay the log that it joined with.
		`{"initialized":true,"sealed":false,"standby":true,"removed_from_cluster":true,"ha_connection_healthy":true}`: {Initialized: true, Standby: true},
		`{"initialized":true,"sealed":false,"standby":false,"removed_from_cluster":true}`:                             {Initialized: true},
		`{"initialized":true,"sealed":false,"standby":true,"ha_connection_healthy":false}`:                            {Initialized: true, Standby: true, Cut: true},
		`{"initialized":true,"sealed":false,"standby":true,"ha_connection_healthy":true}`:                             {Initialized: true, Standby: true},
	} {
		var response vault.Health
		if err := json.Unmarshal([]byte(body), &response); err != nil || serverHealth(response) != want {
			t.Errorf("%s: %+v, %v", body, serverHealth(response), err)
		}
	}
}

// run starts an agent as `hostcheck run` does, and gives its address.
func run(t *testing.T, m *machine) (addr string, stop func() error) {
	t.Helper()
	addr = porttest.Address(t, "127.0.0.1")
	o := m.agent.Options
	o.Listen = addr
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- Run(ctx, o) }()
	stop = sync.OnceValue(func() error {
		cancel()
		select {
		case err := <-done:
			return err
		case <-time.After(10 * time.Second):
			t.Error("the agent does not stop")
			return nil
		}
	})
	t.Cleanup(func() { _ = stop() })
	return addr, stop
}

// fetch asks until something answers.
func fetch(t *testing.T, client *http.Client, url string) (*http.Response, string) {
	t.Helper()
	var resp *http.Response
	eventually.Succeeds(t, "get "+url, time.Minute, func() (err error) {
		resp, err = client.Get(url)
		if err == nil && resp.StatusCode == http.StatusServiceUnavailable && strings.HasSuffix(url, "/report") {
			resp.Body.Close()
			return errors.New("there is no report yet")
		}
		return err
	})
	defer resp.Body.Close()
	return resp, string(must.Get(io.ReadAll(resp.Body)))
}

// The reason leaves a node whose Vault is kept down, over TLS.
func TestRunServesTheReason(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	creds := nodetest.Credentials(ca, "", "node.example", "127.0.0.1")
	m := newMachine(t)
	m.host = check.Fail
	m.agent.Credentials = nodetest.WriteCredentials(t, creds)
	m.agent.ServerAddr = "https://127.0.0.1:1"
	m.agent.Watchdog = 60 * time.Millisecond
	var mu sync.Mutex
	var states []string
	m.agent.Notify = func(s string) error {
		mu.Lock()
		defer mu.Unlock()
		states = append(states, s)
		return nil
	}
	addr, stop := run(t, m)

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	resp, body := fetch(t, client, "https://"+addr+"/report")
	d, err := report.ReadJSON(strings.NewReader(body))
	if err != nil || d.Verdict != check.Fail || d.Stage != control.StageBoot {
		t.Errorf("%s: %v, %s", resp.Status, err, body)
	}
	if resp, body := fetch(t, client, "https://"+addr+"/livez"); resp.StatusCode != 503 || !strings.Contains(body, "gate is closed") {
		t.Errorf("/livez: %s %q", resp.Status, body)
	}
	time.Sleep(100 * time.Millisecond)
	if err := stop(); err != nil {
		t.Errorf("stopping: %v", err)
	}
	mu.Lock()
	defer mu.Unlock()
	if len(states) < 4 || states[0] != "READY=1" || states[len(states)-1] != "STOPPING=1" ||
		!slices.Contains(states, "WATCHDOG=1") || !slices.Contains(states, "WATCHDOG=1\nSTATUS=gate closed; stage boot: fail, 0 of 1 controls pass") {
		t.Errorf("systemd was told %q", states)
	}
	if old, err := tls.Dial("tcp", addr, &tls.Config{RootCAs: roots}); err == nil {
		old.Close()
		t.Error("the port is still open")
	}
}

func TestRunWithoutCertificate(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	good, other := nodetest.Credentials(ca, "", "a.example"), nodetest.Credentials(ca, "", "a.example")
	mixed := good
	mixed.Key = other.Key
	for name, creds := range map[string]node.Credentials{"nothing": {}, "key of another": mixed} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.agent.Credentials = nodetest.WriteCredentials(t, creds)
			m.agent.ServerAddr = "https://127.0.0.1:1"
			addr, stop := run(t, m)
			resp, body := fetch(t, http.DefaultClient, "http://"+addr+"/report")
			if resp.StatusCode != http.StatusOK || !strings.Contains(body, report.Schema) {
				t.Errorf("%s: %s", resp.Status, body)
			}
			if err := stop(); err != nil {
				t.Error(err)
			}
			if log := m.log.String(); !strings.Contains(log, "serving telemetry over plain HTTP") || strings.Contains(log, "PRIVATE KEY") {
				t.Errorf("log:\n%s", log)
			}
		})
	}
}

func TestRunNeedsItsPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	m := newMachine(t)
	o := m.agent.Options
	o.Listen = l.Addr().String()
	if err := Run(context.Background(), o); err == nil || !strings.Contains(err.Error(), "cannot serve telemetry") {
		t.Errorf("got %v", err)
	}
}

// /livez must say no when the loop hangs, even though the server answers.
func TestAlive(t *testing.T) {
	m := newMachine(t)
	m.agent.lastTick.Store(time.Now().UnixNano())
	if err := m.agent.alive(); err != nil {
		t.Error(err)
	}
	m.agent.lastTick.Store(time.Now().Add(-time.Hour).UnixNano())
	if err := m.agent.alive(); err == nil {
		t.Error("an hour of silence is life")
	}
}
