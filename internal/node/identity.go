package node

// IdentityPath is the [Identity] that configure writes for the agent.
const IdentityPath = "/run/hostcheck/node.json"

// UnconfiguredPath is written instead when configure fails with a valid node.hcl. Its [Identity] contains only what the agent needs
// to push that failure.
const UnconfiguredPath = "/run/hostcheck/unconfigured.json"

// MaxIdentity is the maximum size of the file, which contains the CA certificates of the cluster and of its leaders.
const MaxIdentity = 8 << 20

// AgentTLS is the directory with the agent's copy of tls.crt, tls.key and ca.crt. A renewal replaces them together.
const AgentTLS = "/run/hostcheck/tls"

// Identity is the part of node.hcl that the agent gets. It contains no secrets. configure expands its templates, reads
// the certificates that it refers to, and fills in the fields that have no hcl tag.
type Identity struct {
	NodeID      string    `json:"node_id"`
	ClusterName string    `json:"cluster_name"`
	APIAddr     string    `json:"api_addr" hcl:"api_addr" format:"api_addr"`
	ClusterAddr string    `json:"cluster_addr" hcl:"cluster_addr" format:"cluster_addr"`
	Seal        string    `json:"seal"` // its type
	License     *License  `json:"license,omitempty" hcl:"license,block"`
	CA          string    `json:"ca"` // the CA certificates of the cluster, in PEM
	Join        Join      `json:"join" hcl:"join,block" absent:"empty"`
	Raft        Raft      `json:"raft" hcl:"raft,block" absent:"empty"`
	Auth        *Auth     `json:"auth,omitempty" hcl:"auth,block" kinds:"auth"`
	Telemetry   Telemetry `json:"telemetry" hcl:"telemetry,block" absent:"empty"`
	Snapshot    *Snapshot `json:"snapshot,omitempty" hcl:"snapshot,block"`
	// Audit are the audit devices, which are the same on every member. OpenBao reads them from its configuration. On
	// Vault they are enabled through the API.
	Audit     []AuditDevice `json:"audit" hcl:"audit,block" kinds:"audit"`
	Bootstrap *Bootstrap    `json:"bootstrap,omitempty" hcl:"bootstrap,block"`
	Retire    []Retire      `json:"retire,omitempty" hcl:"retire,block" kinds:"retire"`
	// ConfigDigest is the [Digest] of node.hcl.
	ConfigDigest string `json:"config_sha256,omitempty"`
	// Access is set by configure, and so is Zone: the server's redundancy zone, if it has one.
	Access Access `json:"access,omitzero"`
	Zone   string `json:"zone,omitempty"`
	// IssuesCertificates says that the issuer in the tls block is the cluster, which the bootstrap prepares for that.
	IssuesCertificates bool `json:"issues_certificates,omitempty"`
	// IssuerNames are the names in the block of that issuer.
	IssuerNames []string `json:"issuer_names,omitempty"`
	// Peers is derived from the firewall block, and so is JoinsOnly: not even operators may initialise the server.
	Peers     Peers `json:"peers,omitzero"`
	JoinsOnly bool  `json:"joins_only,omitempty"`
	// StopOnDrift makes the agent stop the server when a must control fails and the cluster keeps its quorum.
	StopOnDrift bool `json:"stop_on_drift,omitempty"`
	// DogStatsDRelay is set by configure if the server sends metrics to DogStatsD.
	DogStatsDRelay Relay `json:"dogstatsd_relay,omitzero"`
}

// MembersPath lists the members that the agent has last seen.
const MembersPath = "/var/lib/hostcheck/members.json"
