package cluster

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
	"github.com/strongroom/strongroom/internal/vault"
)

// Agents asks the agents of the other nodes, which answer while their servers are sealed or down. It keeps its
// connections, and is not safe for concurrent use.
type Agents struct {
	joiner  *Joiner
	port    string
	dialer  *net.Dialer
	joins   map[string]candidate // those of the join block, by host
	clients map[candidate]*http.Client
}

// agentTimeout is for a whole request. A machine that is off delays a boot only by searchTimeout.
const agentTimeout = 10 * time.Second

// Agents looks up the hosts of the join block. isPeer keeps the node from trying addresses that its firewall would refuse
// and count, such as that of a load balancer.
func (j *Joiner) Agents(ctx context.Context, port string, isPeer func(netip.Addr) bool) *Agents {
	a := &Agents{joiner: j, port: port, joins: map[string]candidate{}, clients: map[candidate]*http.Client{}}
	a.dialer = &net.Dialer{Timeout: searchTimeout, Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err == nil && !isPeer(to.Addr()) {
			return fmt.Errorf("%s is not in firewall.cluster_peers", to.Addr())
		}
		return err
	}}
	candidates, _ := find(ctx, j.Identity, j.Resolver, j.Discover) // The join reports a source that fails.
	for _, c := range candidates {
		a.joins[node.Host(c.address)] = c
	}
	return a
}

// others returns the other nodes of the join block and at further addresses, by host.
func (a *Agents) others(addresses []string) map[string]candidate {
	id := a.joiner.Identity
	hosts := map[string]candidate{}
	for _, address := range addresses {
		hosts[leftout.Host(address)] = candidate{serverName: id.Join.ServerName, ca: id.CA}
	}
	maps.Copy(hosts, a.joins)
	delete(hosts, node.Host(id.ClusterAddr))
	delete(hosts, node.Host(id.APIAddr))
	return hosts
}

// Clocks samples the clocks of the members at these hosts, or else those of the join block. size includes this node.
func (a *Agents) Clocks(ctx context.Context, members []string) (samples []timekeeper.Sample, size int) {
	size = 1
	for host, c := range a.others(members) {
		mayBeAlias := len(members) > 0 && !slices.Contains(members, host)
		if mayBeAlias {
			continue
		}
		size++
		member := timekeeper.Member{Address: net.JoinHostPort(host, a.port), Name: cmp.Or(c.serverName, host),
			CAs: certificates.Pool([]byte(c.ca)), Dialer: a.dialer}
		if sample, err := member.Sample(ctx); err == nil {
			samples = append(samples, sample)
		}
	}
	return samples, size
}

// Recoveries merges the records of the agents in the join block and at further addresses.
func (a *Agents) Recoveries(ctx context.Context, addresses []string) (merged leftout.Record) {
	hosts := a.others(addresses)
	records := make(chan leftout.Record, len(hosts))
	var requests sync.WaitGroup
	for host, c := range hosts {
		client := a.clientFor(c)
		requests.Go(func() {
			if record, err := a.ask(ctx, client, host); err == nil {
				records <- record
			}
		})
	}
	requests.Wait()
	close(records)
	for record := range records {
		merged = merged.Merge(record)
	}
	return merged
}

func (a *Agents) clientFor(c candidate) *http.Client {
	if a.clients[c] != nil {
		return a.clients[c]
	}
	transport := a.joiner.Transport
	if transport == nil {
		transport = &http.Transport{DialContext: a.dialer.DialContext, TLSClientConfig: vault.TLS(certificates.Pool([]byte(c.ca)), c.serverName)}
	}
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	a.clients[c] = &http.Client{Transport: transport, Timeout: agentTimeout, CheckRedirect: noRedirect}
	return a.clients[c]
}

func (a *Agents) ask(ctx context.Context, client *http.Client, host string) (leftout.Record, error) {
	content, err := a.get(ctx, client, host, leftout.Endpoint)
	if err != nil {
		return nil, err
	}
	return leftout.Decode(content)
}

func (a *Agents) get(ctx context.Context, client *http.Client, host, endpoint string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+net.JoinHostPort(host, a.port)+endpoint, nil)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(io.LimitReader(response.Body, leftout.MaxSize))
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the agent at %s has answered with status %d", host, response.StatusCode)
	}
	return content, nil
}

// AnyListens reports whether something accepts connections at one of these Raft addresses.
func (a *Agents) AnyListens(ctx context.Context, addresses []string) bool {
	if a.joiner.Transport != nil { // A model has no sockets.
		return len(addresses) > 0
	}
	accepted := make(chan struct{}, len(addresses))
	var dials sync.WaitGroup
	for _, address := range addresses {
		dials.Go(func() {
			if conn, err := a.dialer.DialContext(ctx, "tcp", address); err == nil {
				conn.Close()
				accepted <- struct{}{}
			}
		})
	}
	dials.Wait()
	return len(accepted) > 0
}

// Close closes the connections.
func (a *Agents) Close() {
	for _, client := range a.clients {
		client.CloseIdleConnections()
	}
}
