package rollout

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// requestTimeout bounds one request to a server or an agent.
const requestTimeout = 10 * time.Second

// Source queries a real cluster. Client needs to reach any one member at first. Later requests also go to the hosts of the Raft addresses, so that the
// rollout can replace that member too.
type Source struct {
	Client *vault.Client // with a token
	Agents *http.Client  // for the agents' ports
	// User and Password are for agents with basic auth (telemetry.basic_auth in node.hcl).
	User, Password string
	APIPort        int // of Vault or OpenBao
	AgentPort      int

	known   []string             // hosts of the members in the last response
	failed  map[string]time.Time // when a request to an address last failed
	reports report.Poller
}

type raftConfig struct {
	Config struct {
		Servers []struct {
			NodeID  string `json:"node_id"`
			Address string `json:"address"`
			Leader  bool   `json:"leader"`
			Voter   bool   `json:"voter"`
		} `json:"servers"`
	} `json:"config"`
}

type autopilotState struct {
	Tolerance int `json:"failure_tolerance"`
	Servers   map[string]struct {
		Healthy bool `json:"healthy"`
	} `json:"servers"`
}

// Look queries the cluster for its members, and each member's agent for its image and report. If an agent does not respond, its member has the error in
// AgentError.
func (s *Source) Look(ctx context.Context) (Cluster, error) {
	var raft raftConfig
	var autopilot autopilotState
	if err := s.try(ctx, func(ctx context.Context, c *vault.Client) error {
		if err := read(ctx, c, "sys/storage/raft/configuration", &raft); err != nil {
			return err
		}
		return read(ctx, c, "sys/storage/raft/autopilot/state", &autopilot)
	}); err != nil {
		return Cluster{}, fmt.Errorf("cannot list the members: %w", err)
	}
	c := Cluster{Tolerance: autopilot.Tolerance, Members: make([]Member, len(raft.Config.Servers))}
	s.known = s.known[:0]
	var group sync.WaitGroup
	for i, server := range raft.Config.Servers {
		host, _, err := net.SplitHostPort(server.Address)
		if err != nil || server.NodeID == "" {
			return Cluster{}, fmt.Errorf("sys/storage/raft/configuration: member without id or address: %q at %q", server.NodeID, server.Address)
		}
		s.known = append(s.known, host)
		c.Members[i] = Member{ID: server.NodeID, Host: host, Active: server.Leader, Voter: server.Voter, Healthy: autopilot.Servers[server.NodeID].Healthy}
		group.Go(func() { s.agent(ctx, &c.Members[i]) })
	}
	group.Wait()
	return c, ctx.Err()
}

// Node queries the agent at a host, which need not be a member.
func (s *Source) Node(ctx context.Context, host string) Member {
	m := Member{Host: host}
	s.agent(ctx, &m)
	return m
}

// agent fills in the fields that the node's agent reports.
func (s *Source) agent(ctx context.Context, m *Member) {
	document, err := s.report(ctx, m.Host)
	if err != nil {
		m.AgentError = fmt.Errorf("cannot get the report of its agent: %w", err)
		return
	}
	m.Root, m.Version, m.Verdict = document.Host.RootHash, document.Host.ImageVersion, document.Verdict
	m.Image = document.Host.ImageID + " " + document.Host.ImageVersion
	m.Failed = document.Blocking().IDs()
	if document.Stage < control.StageRun && document.Verdict == check.Pass {
		m.AgentError = errors.New("its agent has not verified the running server yet")
	}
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

// StepDown makes the active node step down.
func (s *Source) StepDown(ctx context.Context, active Member) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c, err := s.at(active.Host)
	if err != nil {
		return err
	}
	return c.Sys().StepDownWithContext(ctx)
}

// RemovePeer removes a member from the Raft configuration. After an error it may have been removed all the same: check with Look.
func (s *Source) RemovePeer(ctx context.Context, m Member) error {
	return s.try(ctx, func(ctx context.Context, c *vault.Client) error {
		_, err := c.Logical().WriteWithContext(ctx, "sys/storage/raft/remove-peer", map[string]any{"server_id": m.ID})
		return err
	})
}

// try tries the request with one member after the other until one responds. Those that have failed come last: a machine that was destroyed
// does not refuse connections, so that every request would begin with its timeout.
func (s *Source) try(ctx context.Context, request func(context.Context, *vault.Client) error) error {
	clients := []*vault.Client{s.Client}
	for _, host := range s.known {
		if c, err := s.at(host); err == nil {
			clients = append(clients, c)
		}
	}
	if s.failed == nil {
		s.failed = map[string]time.Time{}
	}
	slices.SortStableFunc(clients, func(a, b *vault.Client) int { return s.failed[a.Address()].Compare(s.failed[b.Address()]) })
	var failures []error
	for _, c := range clients {
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		err := request(limited, c)
		cancel()
		if err == nil {
			delete(s.failed, c.Address())
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		s.failed[c.Address()] = time.Now()
		failures = append(failures, err)
		var refused *vault.ResponseError
		if errors.As(err, &refused) && refused.StatusCode == http.StatusForbidden {
			break // the others would refuse it too
		}
	}
	return errors.Join(failures...)
}

// at returns a client for the API of one member.
func (s *Source) at(host string) (*vault.Client, error) {
	c, err := s.Client.CloneWithHeaders()
	if err != nil {
		return nil, err
	}
	c.SetToken(s.Client.Token())
	c.SetMaxRetries(0)
	return c, c.SetAddress("https://" + net.JoinHostPort(host, strconv.Itoa(s.APIPort)))
}

func read(ctx context.Context, c *vault.Client, path string, into any) error {
	secret, err := c.Logical().ReadWithContext(ctx, path)
	if err != nil {
		return err
	}
	if secret == nil {
		return fmt.Errorf("%s: no response data: the cluster must use integrated storage (Raft)", path)
	}
	text, err := json.Marshal(secret.Data)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}
