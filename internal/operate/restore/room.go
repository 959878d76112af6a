package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// Agents says how to ask the nodes' agents.
type Agents struct {
	Port     int
	User     string // empty: node.hcl has no basic_auth
	Password reference.Secret
}

// databaseSize is an upper bound of the database that a server builds from a snapshot, beside its old one. bbolt fills a page of 4 KiB only by half,
// and with at least two entries: small entries take up to three times their size, and large ones up to half a page more. The file grows in steps.
func databaseSize(unpacked int64, entries int) int64 {
	return min(3*unpacked, unpacked+int64(entries)*(2<<10)) + 32<<20
}

// checkRoom refuses a cluster with a member that reports too little free space. A member that reports nothing is only a warning: a disaster must not
// wait for monitoring, and a server that runs out of space keeps its old data.
func (r *run) checkRoom(ctx context.Context, content snapshot.Content) error {
	database := databaseSize(r.archive.unpacked, content.Entries)
	r.out.Unpacked, r.out.Room = r.archive.unpacked, r.archive.unpacked+database
	if r.Free > 0 && r.Free < r.out.Room {
		return hints.With(fmt.Errorf("the node has %s free on its data partition, and needs up to %s", Size(r.Free), Size(r.out.Room)),
			"give it a larger disk: see imagebuild help enlarge-disk")
	}
	if r.Agents == nil {
		return nil
	}
	members, err := r.active.RaftConfiguration(ctx, r.Token.Reveal())
	if err != nil {
		r.printf("warning: cannot check that the nodes have %s free: %v", Size(r.out.Room), hints.Render(err))
		return nil
	}
	// The operator may reach a node by another name than its peers do. Each agent says which node it runs on.
	hosts := map[string]*disk{r.finder.Host(): {}}
	if u, err := url.Parse(r.active.Address); err == nil {
		hosts[u.Hostname()] = &disk{}
	}
	for _, m := range members {
		hosts[hostOf(m.Address)] = &disk{}
	}
	var asking sync.WaitGroup
	for host, d := range hosts {
		asking.Go(func() { *d = r.askAgent(ctx, host) })
	}
	asking.Wait()
	var short []error
	for _, m := range members {
		need, found := database, disk{err: hosts[hostOf(m.Address)].err}
		if m.Leader {
			need = r.out.Room
		}
		for _, d := range hosts {
			if d.nodeID == m.ID && d.err == nil {
				found = *d
			}
		}
		switch {
		case found.err != nil:
			r.printf("warning: cannot check that the node %s has %s free: %v", m.ID, Size(need), hints.Render(found.err))
		case found.nodeID == "":
			r.printf("warning: cannot check that the node %s has %s free: the agent at its address belongs to another node", m.ID, Size(need))
		case found.free < need:
			short = append(short, fmt.Errorf("the node %s has %s free on its data partition, and needs up to %s", m.ID, Size(found.free), Size(need)))
		default:
			r.printf("the node %s has %s free, and needs up to %s", m.ID, Size(found.free), Size(need))
		}
	}
	if len(short) > 0 {
		return hints.With(errors.Join(short...),
			"give it a larger disk, or try anyway with imagebuild snapshot restore --ignore-room: see imagebuild help restore-limits")
	}
	return context.Cause(ctx)
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // an invalid one is reported as unreachable
	return host
}

// disk is what an agent reports of the server's data partition.
type disk struct {
	nodeID string
	free   int64
	err    error
}

// maxMetrics is far more than the size of an agent's metrics.
const maxMetrics = 4 << 20

// agentTimeout is short, because a firewall may drop the request.
const agentTimeout = 5 * time.Second

func (r *run) askAgent(ctx context.Context, host string) disk {
	address := "https://" + net.JoinHostPort(host, strconv.Itoa(r.Agents.Port)) + "/metrics"
	nodeID, free, err := r.readMetrics(ctx, address)
	if err != nil {
		return disk{err: fmt.Errorf("%s: %w", address, err)}
	}
	return disk{nodeID: nodeID, free: free}
}

func (r *run) readMetrics(ctx context.Context, address string) (nodeID string, free int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", 0, err
	}
	if r.Agents.User != "" {
		request.SetBasicAuth(r.Agents.User, string(r.Agents.Password.Reveal()))
	}
	transport := r.finder.Transport(request.URL.Hostname())
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", 0, fmt.Errorf("HTTP status %d", response.StatusCode)
	}
	return parseMetrics(io.LimitReader(response.Body, maxMetrics))
}

func parseMetrics(text io.Reader) (nodeID string, free int64, err error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(text)
	if err != nil {
		return "", 0, err
	}
	for _, m := range families["hostcheck_node_info"].GetMetric() {
		for _, label := range m.GetLabel() {
			if label.GetName() == "node_id" {
				nodeID = label.GetValue()
			}
		}
	}
	for _, m := range families["hostcheck_filesystem_avail_bytes"].GetMetric() {
		for _, label := range m.GetLabel() {
			if label.GetName() == "partition" && label.GetValue() == "data" {
				return nodeID, int64(m.GetGauge().GetValue()), nil
			}
		}
	}
	return "", 0, errors.New("the agent does not report free space")
}
