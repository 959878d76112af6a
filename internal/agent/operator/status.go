package operator

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
	"github.com/strongroom/strongroom/internal/vault/leases"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// NodeStatus is the result of the operation [Status]. A part that could not be read is absent, and Problems says why.
type NodeStatus struct {
	Node
	Time    time.Time `json:"time"` // the node's clock
	Cluster string    `json:"cluster,omitempty"`
	APIAddr string    `json:"api_addr,omitempty"`
	Image   Image     `json:"image"`
	// Received is what the client's clock showed when the status arrived.
	Received time.Time `json:"-"`
	// Clock is nil without a running agent and in containers.
	Clock *timekeeper.State `json:"clock,omitempty"`
	// MACs are the addresses of the machine's network ports.
	MACs []string `json:"macs,omitempty"`

	ConfigDigest string `json:"config_sha256,omitempty"` // of the node.hcl in effect
	// InForce is empty below the feature level SafeForTeams.
	InForce InForce `json:"in_force,omitzero"`
	// ConfigureError is why the last attempt to apply node.hcl has failed.
	ConfigureError string `json:"configure_error,omitempty"`
	// ConfigureMessage and ConfigureHint are its two parts.
	ConfigureMessage string `json:"configure_message,omitempty"`
	ConfigureHint    string `json:"configure_hint,omitempty"`
	GateOpen         bool   `json:"gate_open"`
	// Gate is the last verification before a start of the server, and Verdict is the agent's latest one.
	Gate    *Verification `json:"gate,omitempty"`
	Verdict *Verification `json:"verdict,omitempty"`

	Units       []UnitStatus `json:"units,omitempty"`
	Server      ServerStatus `json:"server"`
	Certificate *Validity    `json:"certificate,omitempty"`
	Disks       []Disk       `json:"disks,omitempty"`
	Join        *JoinStatus  `json:"join,omitempty"`
	Members     *Members     `json:"members,omitempty"`
	Slots       *Slots       `json:"slots,omitempty"`
	// Recoveries is the node's record of the members that recoveries have left out.
	Recoveries leftout.Record `json:"recoveries,omitempty"`
	// Expiry lists everything with an end date.
	Expiry []expiry.Entry `json:"expiry,omitempty"`
	Shares SharesStatus   `json:"shares,omitzero"`
	// SelfUnseal is nil unless the image was baked with that parameter.
	SelfUnseal *unsealstate.State `json:"self_unseal,omitempty"`
	// Seal is nil with the seal shamir, and before the first check.
	Seal *sealhealth.State `json:"seal,omitempty"`
	// Binding is nil without encrypted data.
	Binding *binding.Status `json:"binding,omitempty"`
	// Backups is nil without a snapshot block, and without a running agent.
	Backups *BackupStatus `json:"backups,omitempty"`
	// Audit is nil on a node that has never had a snapshot block.
	Audit *AuditStatus `json:"audit,omitempty"`
	// Blocked are the server's connections that the firewall has refused lately.
	Blocked []node.BlockedConnection `json:"blocked,omitempty"`
	// Leases is nil except on the active node.
	Leases *leases.Status `json:"leases,omitempty"`
	// RootTokens are the names of those that the active node has found.
	RootTokens []string `json:"root_tokens,omitempty"`

	Warnings []Warning `json:"warnings,omitempty"`
	// Notices describe what an operation has left in effect, such as a mode for one start of the server.
	Notices  []string `json:"notices,omitempty"`
	Problems []string `json:"problems,omitempty"`
}

// InForce is what a client must know about a node's settings before it replaces them.
type InForce struct {
	// Revoked are the serial numbers that the node refuses, including those of a reload that has failed.
	Revoked     []string            `json:"revoked,omitempty"`
	Credentials credential.Versions `json:"credential_versions,omitempty"`
}

// Warning is the condition of an alert that the other fields of the status do not show.
type Warning struct {
	Alert string `json:"alert"`
	Text  string `json:"text"`  // completes the sentence "On NODE, "
	Topic string `json:"topic"` // of imagebuild help
}

// String completes the sentence "On NODE, ".
func (w Warning) String() string { return w.Text + ": see imagebuild help " + w.Topic }

// Image identifies what the node has booted.
type Image struct {
	Name      string `json:"name,omitempty"`
	Version   string `json:"version,omitempty"`
	RootHash  string `json:"root_hash,omitempty"`
	Hostcheck string `json:"hostcheck"` // its version
	// FeatureLevel is that of hostcheck.
	FeatureLevel feature.Level `json:"feature_level,omitempty"`
}

// Slots describes a node with two slots.
type Slots struct {
	Running string `json:"running"` // the root hash
	slotstate.State
}

// Verification summarizes a report.
type Verification struct {
	Verdict string    `json:"verdict"`
	Stage   string    `json:"stage"`
	Time    time.Time `json:"time"`
	Failing []string  `json:"failing,omitempty"` // the must controls that fail or are unknown
	// UnusedAuditDevices are the paths of the devices that the active server lists, but has not opened.
	UnusedAuditDevices []string `json:"unused_audit_devices,omitempty"`
}

// JoinStatus is the state of the node's join, as in the metric hostcheck_join_state.
type JoinStatus struct {
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
	Hint   string `json:"hint,omitempty"`
	// Obstacles say what would fail or be lost if this node became the active node.
	Obstacles []string `json:"obstacles,omitempty"`
}

// The states of a server.
const (
	ServerDown          = "down"
	ServerUninitialized = "uninitialized"
	ServerUnknown       = "unknown" // it does not answer
	ServerRecovery      = "recovery"
	ServerSealed        = "sealed"
	ServerRemoved       = "removed"
	ServerLeaderless    = "leaderless"
	ServerStandby       = "standby"
	ServerActive        = "active"
)

// ServerStatus is what the server reports without a token.
type ServerStatus struct {
	State   string `json:"state"`
	Version string `json:"version,omitempty"`
	// ClusterID is empty unless the server is unsealed.
	ClusterID string `json:"cluster_id,omitempty"`
	// Role is "leader", "follower" or "non-voter", and empty unless the server is unsealed.
	Role           string `json:"raft_role,omitempty"`
	Leader         string `json:"leader,omitempty"` // the URL of its API
	CommittedIndex uint64 `json:"committed_index,omitempty"`
	AppliedIndex   uint64 `json:"applied_index,omitempty"`
	// Unseal is set while the server waits for key holders.
	Unseal *UnsealStatus `json:"unseal,omitempty"`
	// Held means that the server was sealed while it ran, and is still sealed, or down so that it cannot unseal itself.
	// See [NodeStatus.IsSealedOnPurpose].
	Held bool `json:"held,omitempty"`
	// RefusesShares means that the server needs key shares to start, and takes none because it has seemed removed once.
	RefusesShares bool `json:"refuses_shares,omitempty"`
}

// StateInWords completes the sentence "the server is".
func (s ServerStatus) StateInWords() string {
	switch s.State {
	case ServerUnknown:
		return "not responding"
	case ServerRecovery:
		return "in recovery mode"
	}
	return s.State
}

// IsSealedOnPurpose reports whether the server is held. A node that unseals itself may know that only from its TPM.
func (s NodeStatus) IsSealedOnPurpose() bool {
	tpmIsHeld := s.SelfUnseal != nil && s.SelfUnseal.Condition == unsealstate.Held
	return s.Server.Held || s.Server.State == ServerSealed && tpmIsHeld
}

// UnsealStatus counts the shares that a sealed server has been given.
type UnsealStatus struct {
	Progress int `json:"progress"`
	Required int `json:"required"`
	// Migration means that the shares are for a change of the seal.
	Migration bool `json:"migration,omitempty"`
}

// SharesStatus is what waits for key holders on a node.
type SharesStatus struct {
	Outstanding []OutstandingShare `json:"outstanding,omitempty"`
	Ceremonies  []CeremonyStatus   `json:"ceremonies,omitempty"`
	Tear        raftdata.Tear      `json:"torn_rekey,omitzero"`
	// Required identifies the shares that the node's data requires. It is zero if the node cannot say that now.
	Required raftdata.Keys `json:"required,omitzero"`
	// TakesDeposits is false without a running agent, which reports Required and Deposits.
	TakesDeposits bool             `json:"takes_deposits,omitempty"`
	Deposits      []DepositedShare `json:"deposits,omitempty"`
}

// DepositedShare is an encrypted share that a node stores for the directory of its cluster.
type DepositedShare struct {
	ID      string `json:"id"`
	Cluster string `json:"cluster"`
	Owner   string `json:"owner"`
	keyshares.Proof
}

// OutstandingShare is an encrypted share or token that its owner has not fetched.
type OutstandingShare struct {
	ID          string    `json:"id"`
	Owner       string    `json:"owner"`
	Kind        string    `json:"kind"`
	Description string    `json:"description"`
	Made        time.Time `json:"made,omitzero"`
}

// IsShare reports whether the secret is a key share, and not a token.
func (o OutstandingShare) IsShare() bool {
	return o.Kind == keyshares.UnsealKey || o.Kind == keyshares.RecoveryKey
}

// CeremonyStatus is a rekey, or the generation of a root token, that has not finished.
type CeremonyStatus struct {
	Purpose  string    `json:"purpose"` // the name of its command
	Stage    string    `json:"stage"`
	By       string    `json:"started_by,omitempty"`
	Started  time.Time `json:"started,omitzero"`
	Progress int       `json:"progress"`
	Required int       `json:"required"`
}

// BackupStatus is what one node knows about the backups. Other members may know of later events.
type BackupStatus struct {
	EverySeconds int64 `json:"every_seconds"`
	// InStore means that at least one sink is an object store, which outlives the nodes.
	InStore   bool        `json:"in_store"`
	Lineage   lineage.ID  `json:"lineage,omitempty"`
	Taken     BackupEvent `json:"taken,omitzero"`
	Stored    BackupEvent `json:"stored,omitzero"`  // the latest backup in an object store
	Fetched   BackupEvent `json:"fetched,omitzero"` // with the date of the newest archive that an admin has copied
	Rehearsed BackupEvent `json:"rehearsed,omitzero"`
	// Failing means that the node's last attempt has failed for at least one sink.
	Failing bool `json:"failing,omitempty"`
}

// ReachStore reports whether an object store gets the node's backups.
func (b BackupStatus) ReachStore() bool { return b.InStore && !b.Failing }

// BackupEvent is the latest backup, copy or rehearsal.
type BackupEvent struct {
	At        time.Time  `json:"at"`
	ClusterID string     `json:"cluster_id"`
	Lineage   lineage.ID `json:"lineage,omitempty"` // only of a backup
	Failed    bool       `json:"failed,omitempty"`
	Sealed    bool       `json:"sealed,omitempty"` // the rehearsal's server has stayed sealed
}

// FailedWithKeys reports whether a rehearsal has failed although it had the shares or the seal. One that stays sealed
// cannot take its place.
func (e BackupEvent) FailedWithKeys() bool { return e.Failed && !e.Sealed }

// Expiring returns the node's list as of the caller's clock. If the node has sent none, an entry says so.
func (s NodeStatus) Expiring(now time.Time) []expiry.Entry {
	if len(s.Expiry) > 0 {
		return expiry.Evaluate(s.Expiry, now)
	}
	return []expiry.Entry{{
		Kind: expiry.Other, Name: "node", State: expiry.Unknown, Expected: true,
		Unknown: "the node has sent no list: its agent is not running",
		Remedy:  "read `imagebuild node logs hostcheck`",
	}}
}

// Validity describes the node's certificate.
type Validity struct {
	Issuer    string    `json:"issuer"`
	Names     []string  `json:"names"`
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
}

// Disk is the space of one file system, in bytes.
type Disk struct {
	Name      string `json:"name"` // "data", "audit" or "var"
	Size      uint64 `json:"size"`
	Available uint64 `json:"available"`
}

// Members are the members of the node's cluster.
type Members struct {
	// Current is set if a leader has confirmed the list just now. Otherwise it is the last one that the node has seen.
	Current bool     `json:"current"`
	List    []Member `json:"list"`
}

// Member is one member of a cluster.
type Member struct {
	NodeID string `json:"node_id,omitempty"` // empty: only its address is known
	Host   string `json:"host"`
	Voter  bool   `json:"voter"`
}

// IsReloading reports whether ConfigDigest is that of a reload which the node may still take back.
func (s NodeStatus) IsReloading() bool { return slices.Contains(s.Notices, node.ReloadNotice) }
