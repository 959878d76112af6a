package rollout

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/takeover"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// requestTimeout bounds one request to a server or an agent.
	requestTimeout = 10 * time.Second
	// sealTimeout is shorter, because the server is often behind a firewall, or gone.
	sealTimeout = 3 * time.Second
	// maxResponse bounds a server's response.
	maxResponse       = takeover.MaxResponse
	configurationPath = "sys/storage/raft/configuration"
)

// Source reaches a real cluster. Client needs to reach a load balancer or any one member. When that address fails, the hosts of the Raft addresses
// are tried too, so that the rollout can replace that member. No request needs a particular member.
type Source struct {
	Client *api.Client  // with a token
	Agents *http.Client // for the agents' ports
	// User and Password are for agents with basic auth (telemetry.basic_auth in node.hcl).
	User, Password string
	APIPort        int // of Vault or OpenBao
	AgentPort      int

	reports report.Poller

	mu      sync.Mutex
	hosts   []string    // of the members
	current *api.Client // that has served the last request; nil: none
}

// Node queries the agent at a host.
func (s *Source) Node(ctx context.Context, host string) Node {
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{
		TLSHandshakeStart: func() { connected.Store(true) },
		GotConn:           func(httptrace.GotConnInfo) { connected.Store(true) },
	}
	d, err := s.report(httptrace.WithClientTrace(ctx, trace), host)
	if err != nil {
		return Node{AgentError: fmt.Errorf("cannot get the report of its agent: %w", err), NoAgent: !connected.Load()}
	}
	n := Node{
		NodeID: d.Host.NodeID, Image: d.Host.ImageID + " " + d.Host.ImageVersion, Version: d.Host.ImageVersion, Root: d.Host.RootHash,
		Config: d.Node.Config, Profile: d.Profile, Verdict: d.Verdict, Failed: d.Blocking().IDs(),
	}
	if d.Join != nil {
		n.Join = *d.Join
	}
	if d.Stage < control.StageRun && d.HostVerdict() == check.Pass {
		n.AgentError = errors.New("its agent has not verified the running server yet")
	}
	return n
}

// report fetches the current report of the agent at a host.
func (s *Source) report(ctx context.Context, host string) (*report.Document, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+net.JoinHostPort(host, strconv.Itoa(s.AgentPort))+"/report", nil)
	if err != nil {
		return nil, err
	}
	if s.User != "" {
		request.SetBasicAuth(s.User, s.Password)
	}
	document, _, err := s.reports.Fetch(s.Agents, request)
	return document, err
}

// Seal queries the server at a host. It sends no token, because the host may belong to somebody else by now.
func (s *Source) Seal(ctx context.Context, host string) (status vault.SealStatus, _ error) {
	const path = "sys/seal-status"
	c, err := s.at(host)
	if err != nil {
		return status, err
	}
	c.ClearToken()
	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()
	body, err := send(ctx, c, http.MethodGet, path, nil)
	err = decode(path, body, &status, err)
	return status, err
}

// Read sends a GET request. If the address in use has failed, it is repeated at another one.
func (s *Source) Read(ctx context.Context, path string, out any) error {
	body, err := s.do(ctx, http.MethodGet, path, nil)
	if unserved(err) && ctx.Err() == nil && !errors.As(err, new(unreachable)) {
		body, err = s.do(ctx, http.MethodGet, path, nil)
	}
	if err == nil && path == configurationPath {
		s.learnHosts(ctx, body)
	}
	return decode(path, body, out, err)
}

// Write sends a PUT request, once. After an error it may have taken effect all the same.
func (s *Source) Write(ctx context.Context, path string, request, out any) error {
	body, err := s.do(ctx, http.MethodPut, path, request)
	return decode(path, body, out, err)
}

func decode(path string, body []byte, out any, err error) error {
	if err != nil || out == nil || len(body) == 0 {
		return err
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s: invalid response: %w", path, err)
	}
	return nil
}

// learnHosts notes the members' hosts from a Raft configuration.
func (s *Source) learnHosts(ctx context.Context, configuration []byte) {
	servers, _ := vault.Reader(func(_ context.Context, _ string, out any) error { return json.Unmarshal(configuration, out) }).RaftConfiguration(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hosts = nil
	for _, server := range servers {
		if host, _, err := net.SplitHostPort(server.Address); err == nil {
			s.hosts = append(s.hosts, host)
		}
	}
}

// unserved reports whether an error is that of the address, and not the cluster's answer.
func unserved(err error) bool {
	status := vault.StatusCode(err)
	return err != nil && (status < http.StatusBadRequest || status >= http.StatusInternalServerError || vault.TurnedAway(err))
}

func (s *Source) do(ctx context.Context, method, path string, request any) ([]byte, error) {
	c, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	body, err := send(ctx, c, method, path, request)
	s.mu.Lock()
	defer s.mu.Unlock()
	// A member that has just been removed may still answer for a moment.
	if s.current = c; unserved(err) || strings.HasSuffix(path, "/remove-peer") {
		s.current = nil
	}
	return body, err
}

// unreachable is the error of Client's address when no other address serves requests either.
type unreachable struct{ error }

func (u unreachable) Unwrap() error { return u.error }

// connect returns the client that has served the last request, or else the first that can list the members. It asks all addresses at once, because
// a firewall or a machine that was destroyed does not refuse connections.
func (s *Source) connect(ctx context.Context) (*api.Client, error) {
	s.mu.Lock()
	current, hosts := s.current, s.hosts
	s.mu.Unlock()
	if current != nil || len(hosts) == 0 {
		return cmp.Or(current, s.Client), nil
	}
	clients := []*api.Client{s.Client}
	for _, host := range hosts {
		if c, err := s.at(host); err == nil {
			clients = append(clients, c)
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		client *api.Client
		err    error
	}
	results := make(chan result, len(clients))
	for _, c := range clients {
		go func() {
			_, err := send(ctx, c, http.MethodGet, configurationPath, nil)
			results <- result{c, err}
		}()
	}
	var failure error
	for range clients {
		r := <-results
		if !unserved(r.err) {
			return r.client, nil
		}
		if r.client == s.Client {
			failure = r.err
			if vault.StatusCode(r.err) != 0 {
				// It can be reached, so that it is worth asking again soon: the others may never respond.
				time.AfterFunc(time.Second, cancel)
			}
		}
	}
	return nil, unreachable{failure}
}

// at returns a client for the API of one member.
func (s *Source) at(host string) (*api.Client, error) {
	c, err := s.Client.CloneWithHeaders()
	if err != nil {
		return nil, err
	}
	c.SetToken(s.Client.Token())
	c.SetMaxRetries(0)
	return c, c.SetAddress("https://" + net.JoinHostPort(host, strconv.Itoa(s.APIPort)))
}

// send returns the body of a successful response, or a [vault.ResponseError].
func send(ctx context.Context, c *api.Client, method, path string, body any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	target, err := url.Parse("/v1/" + path)
	if err != nil {
		return nil, err
	}
	request := c.NewRequest(method, target.Path)
	request.Params = target.Query()
	if body != nil {
		if err := request.SetJSONBody(body); err != nil {
			return nil, err
		}
	}
	//lint:ignore SA1019 The other methods hide the status of a response, or parse its numbers as text.
	response, err := c.RawRequestWithContext(ctx, request)
	if response != nil {
		defer response.Body.Close()
	}
	var refused *api.ResponseError
	if errors.As(err, &refused) {
		return nil, &vault.ResponseError{Path: path, StatusCode: refused.StatusCode, Errors: strings.Join(strings.Fields(strings.Join(refused.Errors, "; ")), " ")}
	}
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+1))
	if len(content) > maxResponse {
		return nil, fmt.Errorf("%s: %w", path, vault.ErrTooLarge)
	}
	return content, err
}
