package mistakes

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/vault"
)

// transport is a network of the model.
type transport func(*http.Request) (*http.Response, error)

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return t(r)
}

type object = map[string]any

func respond(status int, body any) (*http.Response, error) {
	content, err := json.Marshal(body)
	return &http.Response{StatusCode: status, Body: io.NopCloser(bytes.NewReader(content))}, err
}

func failure(status int, reason string) (*http.Response, error) {
	return respond(status, object{"errors": []string{reason}})
}

// silence is the result of a connection to a machine that does not answer.
func silence(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-time.After(3 * time.Second):
	}
	return &net.OpError{Op: "dial", Err: errors.New("no answer")}
}

// operatorAPI plays the network of an admin, and the listeners of the nodes.
func (s *model) operatorAPI(r *http.Request) (*http.Response, error) {
	if _, err := netip.ParseAddr(r.URL.Hostname()); err != nil {
		return nil, &net.OpError{Op: "dial", Err: &net.DNSError{Err: "server misbehaving", Name: r.URL.Hostname(), IsTemporary: true}}
	}
	time.Sleep(s.latency())
	s.mu.Lock()
	m := s.at(r.URL.Hostname())
	if m == nil || !m.on() || m.offline {
		s.mu.Unlock()
		return nil, silence(r.Context())
	}
	b, here := m.boot, m.here()
	b.requests++
	s.mu.Unlock()

	admin := operator.Client{Name: "test", Role: operator.Admin}
	if r.URL.Path == operator.HelloPath {
		response, err := respond(http.StatusOK, operator.Hello{Node: here, Client: admin, RequestID: "request"})
		response.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{RawSubjectPublicKeyInfo: []byte(m.root)}}}
		return response, err
	}
	request, err := operator.ParseRequest(r.Body)
	if err != nil {
		return nil, err
	}
	op, err := operator.Find(strings.TrimPrefix(r.URL.Path, operator.Path("")))
	if err != nil {
		return nil, err
	}
	ours, theirs := net.Pipe()
	context.AfterFunc(r.Context(), func() { ours.Close() })
	stop := context.AfterFunc(b.ctx, func() { theirs.Close() })
	w := worker.Worker{Name: op.Worker, Handlers: b.handlers, Log: slog.New(slog.DiscardHandler),
		Node: func() (operator.Node, error) { return here, nil }}
	s.running.Go(func() {
		defer stop()
		w.Serve(b.ctx, theirs)
	})
	if err := json.NewEncoder(ours).Encode(operator.Order{Operation: op.Name, Client: admin, Request: request}); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: keptAlive{ours}}, nil
}

// keptAlive adds an empty event while a worker is silent, as the listener does.
type keptAlive struct{ net.Conn }

func (k keptAlive) Read(p []byte) (int, error) {
	_ = k.SetReadDeadline(time.Now().Add(20 * time.Second)) // It fails only if the read does.
	n, err := k.Conn.Read(p)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return copy(p, "{}\n"), nil
	}
	return n, err
}

// serverAPI plays the network of a node, and the API of the servers.
func (b *boot) serverAPI(r *http.Request) (*http.Response, error) {
	s := b.site
	s.mu.Lock()
	to := s.at(r.URL.Hostname())
	if b.ctx.Err() != nil || !b.reaches(to) {
		s.mu.Unlock()
		return nil, silence(r.Context())
	}
	defer s.mu.Unlock()
	if r.URL.Port() == agentPort {
		return to.agentAPI(r)
	}
	if to.server == nil {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	if s.keys != nil && concernsKeys.MatchString(path) {
		return to.keyAPI(path, r)
	}
	if response := to.public(path); response != nil {
		return respond(http.StatusOK, response)
	}
	leader := to.server.leader
	switch {
	case !to.follows() || !leader.isLeader() || leader != to && !to.connected(leader):
		return failure(http.StatusServiceUnavailable, "active cluster node not found")
	case s.loginsExpired:
		return failure(http.StatusForbidden, "permission denied")
	}
	return leader.private(path, r)
}

// public returns the response of an endpoint that needs no token, or nil.
func (m *machine) public(path string) any {
	now := m.condition()
	sealed := !m.takesPart()
	switch path {
	case "sys/health":
		h := vault.Health{Initialized: now != cluster.Uninitialized, Sealed: sealed, Standby: now != cluster.Active,
			RemovedFromCluster: m.data.removed, HAConnectionHealthy: new(now.Serves())}
		if !sealed {
			h.ClusterName = m.clusterName
			h.ClusterID = m.data.cluster
		}
		return h
	case "sys/seal-status":
		if m.site.Shamir {
			return vault.SealStatus{Type: "shamir"}
		}
		return vault.SealStatus{Type: "transit"}
	case "sys/leader":
		if m.server.leader == nil {
			return object{}
		}
		return object{"is_self": now == cluster.Active, "leader_address": "https://" + m.server.leader.host + ":8200",
			"leader_cluster_address": "https://" + m.server.leader.raftAddress()}
	}
	return nil
}

// lockEntry is the only key of the model's KV engine.
type lockEntry struct {
	version int
	data    json.RawMessage
}

// private serves a request with a token on the active node.
func (m *machine) private(path string, r *http.Request) (*http.Response, error) {
	var body struct {
		ID      string            `json:"server_id"`
		Options struct{ CAS int } `json:"options"`
		Data    json.RawMessage   `json:"data"`
	}
	if r.Body != nil {
		_ = json.NewDecoder(r.Body).Decode(&body) // An empty body has none of the fields.
	}
	lock := m.site.locks[m.data.cluster]
	switch {
	case path == "auth/token/renew-self":
		return respond(http.StatusOK, object{})
	case path == "sys/storage/raft/configuration":
		var servers []vault.RaftServer
		for _, p := range m.data.members {
			servers = append(servers, vault.RaftServer{ID: p.ID, Address: p.Address, Leader: p.ID == m.id, Voter: !p.NonVoter})
		}
		return respond(http.StatusOK, object{"data": object{"config": object{"servers": servers}}})
	case path == "sys/storage/raft/autopilot/state":
		return respond(http.StatusOK, object{"data": m.autopilot()})
	case path == "sys/step-down":
		m.stepDown()
		return respond(http.StatusOK, object{})
	case path == "sys/storage/raft/remove-peer":
		if !m.remove(body.ID) {
			m.site.lapse("outage: the removal of %s has cost the quorum", body.ID)
		}
		return respond(http.StatusOK, object{})
	case r.Method == http.MethodGet && lock.version == 0:
		return respond(http.StatusNotFound, object{"errors": []string{}})
	case r.Method == http.MethodGet:
		return respond(http.StatusOK, object{"data": object{"data": lock.data, "metadata": object{"version": lock.version}}})
	case body.Options.CAS != lock.version:
		return failure(http.StatusBadRequest, "check-and-set parameter did not match the current version")
	case !m.commit(""):
		return failure(http.StatusInternalServerError, "leadership lost while committing log")
	}
	m.site.locks[m.data.cluster] = lockEntry{lock.version + 1, body.Data}
	return respond(http.StatusOK, object{"data": object{"version": lock.version + 1}})
}

// autopilot calls a member healthy for ten seconds after its last heartbeat, as the real one does.
func (m *machine) autopilot() vault.AutopilotState {
	state := vault.AutopilotState{Servers: map[string]vault.AutopilotServer{}}
	healthy, voters := 0, 0
	for _, p := range m.data.members {
		last := m.heartbeats[p.ID]
		age := min(time.Since(last.at), time.Hour)
		state.Servers[p.ID] = vault.AutopilotServer{Healthy: age <= electionTimeout, LastContact: age.String(), LastIndex: last.index}
		if !p.NonVoter {
			voters++
		}
		if !p.NonVoter && age <= electionTimeout {
			healthy++
		}
	}
	state.FailureTolerance = max(0, healthy-(voters/2+1))
	return state
}

// connect opens a new connection from a machine, or from the admin's workstation if from is nil.
func (s *model) connect(from *machine, e link.Endpoint) link.Link {
	s.mu.Lock()
	defer s.mu.Unlock()
	host, _, _ := net.SplitHostPort(e.Address)
	to := s.at(host)
	switch {
	case to == nil || !to.on() || to.offline || from != nil && !from.reaches(to):
		return link.Link{Stage: link.Silent, Problem: "no answer"}
	case to.server == nil || e.CAs == nil && !to.takesPart():
		return link.Link{Stage: link.Refused, Problem: "connection refused"}
	case e.CAs == nil || !to.server.validCert:
		return link.Link{Stage: link.Connected, Problem: "no valid certificate"}
	}
	return link.Link{Stage: link.Verified}
}
