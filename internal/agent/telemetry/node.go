package telemetry

import (
	"maps"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Node identifies this node. It contains no secret.
type Node struct {
	ID      string // Raft node id; empty until hostcheck configure has succeeded once
	Address string // the host in cluster_addr, which names the node in pushed telemetry even before it has an id
	Cluster string // "prod-eu1"
	Seal    string // "transit", "shamir", …
	Config  string // digest of node.hcl
}

var (
	nodeInfo  = desc("hostcheck_node_info", "Raft node id, cluster name and seal type of this node. The value is always 1.", "node_id", "cluster", "seal")
	tlsExpiry = desc("hostcheck_tls_expiry_timestamp_seconds", "Unix time at which the node's certificate (node), or the first of its CA certificates (ca), expires.", "certificate")
)

// SetNode sets the identity of this node.
func (e *Exporter) SetNode(n Node) { e.node.Store(&n) }

// withNode adds what the agent knows about its node to a copy of the report.
func (e *Exporter) withNode(d *report.Document) *report.Document {
	shown := *d
	if n := e.node.Load(); n != nil {
		shown.Node.Cluster = n.Cluster
		shown.Node.Config = n.Config
	}
	if s := e.server.Load(); s != nil {
		shown.Node.ServerVersion = s.Version
	}
	return &shown
}

// SetTLSExpiry sets when a certificate expires: "node" is the node's own, "ca" the CA certificate that expires first.
func (e *Exporter) SetTLSExpiry(name string, notAfter time.Time) { e.expiry.set(name, notAfter) }

// tlsDates is when each certificate expires.
type tlsDates struct {
	mu    sync.Mutex
	times map[string]time.Time
}

func (e *tlsDates) set(name string, t time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.times == nil {
		e.times = map[string]time.Time{}
	}
	e.times[name] = t
}

func (e *tlsDates) all() map[string]time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.times)
}
