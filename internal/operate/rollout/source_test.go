package rollout

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
)

// answers are pages by "HOST:PORT/path"; a host that has none of them refuses every connection.
type answers map[string]string

// site serves answers, and notes the requests.
type site struct {
	mu    sync.Mutex
	pages answers
	asked []string
}

func (s *site) serve(pages answers) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pages = pages
}

func (s *site) requests() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.asked)
}

// source asks these answers over TLS.
func (a answers) source(t *testing.T) (*Source, *site) {
	t.Helper()
	s := &site{pages: a}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.asked = append(s.asked, strings.TrimSpace(r.Method+" "+r.Host+r.URL.Path+" "+string(body)))
		switch page := s.pages[r.Host+r.URL.Path]; page {
		case "503":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "":
			w.WriteHeader(http.StatusNotFound)
		case "403":
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, `{"errors": ["permission denied"]}`)
		case "401":
			w.WriteHeader(http.StatusUnauthorized)
		default:
			fmt.Fprint(w, page)
		}
	}))
	t.Cleanup(server.Close)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		for key := range s.pages {
			if strings.HasPrefix(key, address+"/") {
				return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
			}
		}
		return nil, errors.New("connection refused")
	}
	transport := &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} // the trust is the caller's
	config := vault.DefaultConfig()
	config.Address, config.HttpClient, config.MaxRetries = "https://lb:8200", &http.Client{Transport: transport}, 0
	client, err := vault.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	client.SetToken("s.test")
	return &Source{Client: client, Agents: &http.Client{Transport: transport}, APIPort: 8200, AgentPort: 9810}, s
}

const (
	membersPath       = "/v1/sys/storage/raft/configuration"
	autopilotPath     = "/v1/sys/storage/raft/autopilot/state"
	configurationPage = `{"data": {"config": {"servers": [
		{"node_id": "n1", "address": "n1.example:8201", "leader": true, "voter": true},
		{"node_id": "n2", "address": "10.0.0.2:8201", "leader": false, "voter": true}]}}}`
	autopilotPage = `{"data": {"failure_tolerance": 1, "servers": {"n1": {"healthy": true, "version": "1.21.1"}, "n2": {"healthy": false}}}}`
)

// A node's report is a real one. An agent that does not answer is reported with the reason.
func TestLook(t *testing.T) {
	page, err := os.ReadFile("../../catalogue/report/testdata/fail.json")
	if err != nil {
		t.Fatal(err)
	}
	s, _ := answers{"lb:8200" + membersPath: configurationPage, "lb:8200" + autopilotPath: autopilotPage, "n1.example:9810/report": string(page)}.source(t)
	c, err := GetCluster(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	var want struct {
		Host struct {
			Root string `json:"root_hash"`
		}
		Verdict check.Verdict
	}
	if err := json.Unmarshal(page, &want); err != nil {
		t.Fatal(err)
	}
	n1, n2 := c.Members[0], c.Members[1]
	if !n1.Active || !n1.Healthy || n1.Release != "1.21.1" || n1.Root != want.Host.Root || n1.Verdict != want.Verdict || n1.AgentError != nil {
		t.Errorf("n1: %+v", n1)
	}
	if n2.Active || n2.Healthy || n2.AgentError == nil || !strings.Contains(n2.AgentError.Error(), "connection refused") {
		t.Errorf("n2: %+v", n2)
	}
}

func TestSourceTurnsToTheMembersWhenItsAddressFails(t *testing.T) {
	s, site := answers{"lb:8200" + membersPath: configurationPage, "lb:8200" + autopilotPath: autopilotPage}.source(t)
	if _, err := GetCluster(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	site.serve(answers{"lb:8200" + membersPath: "503", "10.0.0.2:8200" + membersPath: configurationPage, "10.0.0.2:8200" + autopilotPath: autopilotPage})
	if _, err := GetCluster(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if err := s.Write(t.Context(), "sys/storage/raft/remove-peer", map[string]string{"server_id": "n1"}, nil); err == nil {
		t.Error("nobody has removed the peer, and that is no error")
	}
	if want := `PUT 10.0.0.2:8200/v1/sys/storage/raft/remove-peer {"server_id":"n1"}`; !slices.Contains(site.requests(), want) {
		t.Errorf("%q; want %s", site.requests(), want)
	}
}

func TestSourceNeedsOnlyTheLoadBalancer(t *testing.T) {
	pages := answers{"lb:8200" + membersPath: configurationPage, "lb:8200" + autopilotPath: autopilotPage, "lb:8200/v1/sys/step-down": "{}"}
	s, site := pages.source(t)
	for _, election := range []bool{false, true, false} {
		if site.serve(pages); election {
			site.serve(answers{"lb:8200" + membersPath: "503"})
		}
		if _, err := GetCluster(t.Context(), s); (err != nil) != election {
			t.Fatalf("election %t: %v", election, err)
		}
	}
	if err := s.Write(t.Context(), "sys/step-down", nil, nil); err != nil {
		t.Error(err)
	}
}

// A token that may not ask is told so at once, and an agent that wants a password is told apart from one that is away.
func TestLookRefused(t *testing.T) {
	s, site := answers{"lb:8200" + membersPath: "403"}.source(t)
	if _, err := GetCluster(t.Context(), s); err == nil || !strings.Contains(hints.Render(err), "permission denied") || len(site.requests()) != 1 {
		t.Errorf("%v after %q", err, site.requests())
	}
	s, _ = answers{"lb:8200" + membersPath: configurationPage, "lb:8200" + autopilotPath: autopilotPage, "n1.example:9810/report": "401"}.source(t)
	c, err := GetCluster(t.Context(), s)
	if err != nil || c.Members[0].AgentError == nil || !strings.Contains(c.Members[0].AgentError.Error(), "HTTP status 401") {
		t.Errorf("%v, %+v", err, c.Members[0])
	}
}
