package node

// IdentityPath is the [Identity] that configure writes for the agent.
const IdentityPath = "/run/hostcheck/node.json"

// MaxIdentity is the maximum size of the file: it contains the CA certificates of the cluster, and of each leader that has its own.
const MaxIdentity = 8 << 20

// AgentTLS is the directory with the agent's copy of the TLS material: tls.crt, tls.key and ca.crt, replaced together on renewal.
const AgentTLS = "/run/hostcheck/tls"

// Identity is node.hcl with expanded templates and resolved references, and the node id. It contains no secrets.
type Identity struct {
	NodeID      string    `json:"node_id"`
	ClusterName string    `json:"cluster_name"`
	APIAddr     string    `json:"api_addr"`     // URL
	ClusterAddr string    `json:"cluster_addr"` // URL
	Seal        string    `json:"seal"`         // "shamir", "transit", "awskms", …
	License     *License  `json:"license,omitempty"`
	CA          string    `json:"ca"` // CA certificates of the cluster, PEM
	Join        Join      `json:"join"`
	Raft        Raft      `json:"raft"`
	Auth        *Auth     `json:"auth,omitempty"` // nil: the credential strongroom.agent.token, if present
	Telemetry   Telemetry `json:"telemetry"`
	Snapshot    *Snapshot `json:"snapshot,omitempty"` // nil: no snapshots
	// Audit are the audit devices, the same on every member. OpenBao reads them from its configuration; on Vault they are enabled through the
	// API.
	Audit     []AuditDevice `json:"audit"`
	Bootstrap *Bootstrap    `json:"bootstrap,omitempty"` // nil: this node does not initialize a cluster
	Retire    []Retire      `json:"retire,omitempty"`    // sources of termination notices
	// ConfigDigest is the [Digest] of node.hcl.
	ConfigDigest string `json:"config_sha256,omitempty"`
	// StopOnDrift: the agent stops the server when a must control fails on the running node and the cluster keeps its quorum.
	StopOnDrift bool `json:"stop_on_drift,omitempty"`
}

// Join says how to find the members of the cluster. All methods are tried; without any, the node starts a cluster of its own.
type Join struct {
	Leaders  []Leader `json:"leaders,omitempty"`
	AutoJoin string   `json:"auto_join,omitempty"` // in the syntax of go-discover: "provider=aws tag_key=…"
	SRV      string   `json:"srv,omitempty"`       // name of DNS SRV records: "_vault._tcp.example.net"
	// For members found by AutoJoin or SRV.
	Scheme     string `json:"scheme,omitempty"`      // "https"
	Port       int    `json:"port,omitempty"`        // for AutoJoin; SRV records contain their own
	ServerName string `json:"server_name,omitempty"` // expected in their certificates; empty: the address
}

// Leader is a member with a known address.
type Leader struct {
	Address    string `json:"address"`               // URL of its API
	ServerName string `json:"server_name,omitempty"` // expected in its certificate; empty: the host of Address
	CA         string `json:"ca,omitempty"`          // PEM; empty: Identity.CA
}

// Auth is how the agent logs in to the server.
type Auth struct {
	Method string `json:"method"` // "cert": a login with the node's own certificate
	Mount  string `json:"mount"`  // "cert"
	Role   string `json:"role"`   // "strongroom-node"
}

// Telemetry is where metrics are sent, and who may scrape them. The names are those of Vault's telemetry stanza.
type Telemetry struct {
	StatsDAddress   string   `json:"statsd_address,omitempty"` // host:port, UDP
	DogStatsDAddr   string   `json:"dogstatsd_addr,omitempty"` // host:port, UDP
	DogStatsDTags   []string `json:"dogstatsd_tags,omitempty"` // "env:prod"
	DisableHostname bool     `json:"disable_hostname,omitempty"`
	MetricsPrefix   string   `json:"metrics_prefix,omitempty"`
	// BasicAuth are the users of /metrics and /report: name → bcrypt hash. Empty: no authentication.
	BasicAuth map[string]string `json:"basic_auth,omitempty"`
	// ClientCA are the CA certificates for client certificates of scrapers, PEM. Empty: no client certificate is required.
	ClientCA string `json:"client_ca,omitempty"`
	// OTLPEndpoint receives metrics and journal entries: "https://collector.example.net:4318". Empty: no export.
	OTLPEndpoint string `json:"otlp_endpoint,omitempty"`
	// OTLPCA are the CA certificates of the endpoint, PEM. Empty: Identity.CA.
	OTLPCA string `json:"otlp_ca,omitempty"`
}
