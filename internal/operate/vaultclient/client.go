package vaultclient

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	configurationPath = "sys/storage/raft/configuration"
	retryPause        = 1250 * time.Millisecond
)

// Options of a [Client].
type Options struct {
	Timeout time.Duration // of one request
	Retries int           // further attempts after a pause, for a caller that does not poll
	// MemberPort is the port of the API at the members' own hosts. With 0, only the client's address is used.
	MemberPort int
	// Hosts are the members' hosts. If it is empty, they are learnt whenever the Raft configuration is read.
	Hosts []string
}

// Client sends requests that need no particular member. When its address fails, it turns to the members, so that the
// member behind the address can be replaced. It is safe for concurrent use.
type Client struct {
	api     *api.Client
	options Options

	mu      sync.Mutex
	hosts   []string // of the members
	current string   // the host that has served the last request, or ownAddress
	lost    bool     // current is not to be used again without a search
}

// ownAddress stands for the client's address in place of a member's host.
const ownAddress = ""

// NewClient takes over a client of [Connection.Open]. It turns off that client's retries, which repeat writes too.
func NewClient(client *api.Client, o Options) *Client {
	client.SetMaxRetries(0)
	return &Client{api: client, options: o, hosts: o.Hosts}
}

// Learn sets the members' hosts until the Raft configuration is read.
func (c *Client) Learn(hosts []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hosts = hosts
}

// Read sends a GET request.
func (c *Client) Read(ctx context.Context, path string, out any) error {
	return c.Do(ctx, http.MethodGet, path, nil, out)
}

// Write sends a PUT request. After an error it may have taken effect all the same.
func (c *Client) Write(ctx context.Context, path string, in, out any) error {
	return c.Do(ctx, http.MethodPut, path, in, out)
}

// Do sends a request, and decodes the response into out, which may be nil. A read that the address fails to serve is
// repeated. A write is repeated only if it has certainly not been executed, or if a standby asks for that by a redirect.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	r := request{method: method, path: path, body: in}
	reads := method == http.MethodGet
	var body []byte
	var err error
	for range wait.Every(retryPause).Jittered().Times(1 + c.options.Retries).Attempts(ctx) {
		body, err = c.attempt(ctx, r)
		anotherMayServe := unserved(err) && ctx.Err() == nil && !errors.As(err, new(unreachable))
		if reads && anotherMayServe {
			body, err = c.attempt(ctx, r)
		}
		redirected := vault.StatusCode(err) == http.StatusTemporaryRedirect
		repeatable := notExecuted(err) || redirected || (reads && unserved(err))
		if !repeatable {
			break
		}
	}
	if err != nil {
		return err
	}
	if path == configurationPath {
		c.learnHosts(ctx, body)
	}
	return r.decode(body, out)
}

// ReadAt sends a GET request to one host, once. It carries the token, so the host must be that of a current member.
func (c *Client) ReadAt(ctx context.Context, host, path string, out any) error {
	r := request{method: http.MethodGet, path: path}
	body, err := c.send(ctx, host, r)
	if err != nil {
		return err
	}
	return r.decode(body, out)
}

// SealStatus queries the server at a host. It sends no token, because the host may belong to somebody else by now.
func (c *Client) SealStatus(ctx context.Context, host string) (vault.SealStatus, error) {
	var status vault.SealStatus
	if host == ownAddress {
		return status, errors.New("the member's host is unknown")
	}
	r := request{method: http.MethodGet, path: "sys/seal-status", anonymous: true}
	body, err := c.send(ctx, host, r)
	if err != nil {
		return status, err
	}
	err = r.decode(body, &status)
	return status, err
}

func (c *Client) attempt(ctx context.Context, r request) ([]byte, error) {
	host, err := c.choose(ctx)
	if err != nil {
		return nil, err
	}
	body, err := c.send(ctx, host, r)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current = host
	// A member that has just been removed may still answer for a moment.
	c.lost = unserved(err) || strings.HasSuffix(r.path, "/remove-peer")
	return body, err
}

// learnHosts notes the members' hosts from a Raft configuration.
func (c *Client) learnHosts(ctx context.Context, configuration []byte) {
	if c.options.MemberPort == 0 || len(c.options.Hosts) > 0 {
		return
	}
	read := func(_ context.Context, _ string, out any) error { return json.Unmarshal(configuration, out) }
	servers, _ := vault.Reader(read).RaftConfiguration(ctx) // The caller gets the same error.
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hosts = nil
	for _, server := range servers {
		if host, _, err := net.SplitHostPort(server.Address); err == nil {
			c.hosts = append(c.hosts, host)
		}
	}
}

// choose returns the host that has served the last request, or else the first that can list the members. It asks all
// at once, because a firewall or a machine that was destroyed does not refuse connections.
func (c *Client) choose(ctx context.Context) (string, error) {
	c.mu.Lock()
	current := c.current
	lost := c.lost
	hosts := append([]string{ownAddress}, c.hosts...)
	c.mu.Unlock()
	if !lost {
		return current, nil
	}
	if len(hosts) == 1 {
		return ownAddress, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		host string
		err  error
	}
	results := make(chan result, len(hosts))
	for _, host := range hosts {
		go func() {
			_, err := c.send(ctx, host, request{method: http.MethodGet, path: configurationPath})
			results <- result{host, err}
		}()
	}
	var failure error
	for range hosts {
		r := <-results
		if !unserved(r.err) {
			return r.host, nil
		}
		if r.host != ownAddress {
			continue
		}
		failure = r.err
		if vault.StatusCode(r.err) != 0 {
			// The address can be reached, so it is worth asking again soon. The members may never respond.
			time.AfterFunc(c.options.Timeout/10, cancel)
		}
	}
	return "", unreachable{failure}
}
