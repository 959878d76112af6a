package vault

import (
	"context"
	"encoding/json"
	"errors"
)

// healthPath makes the server respond with status 200 in every state; the state is in the body.
const healthPath = "sys/health?activecode=200&standbycode=200&drsecondarycode=200&performancestandbycode=200&sealedcode=200&uninitcode=200&removedcode=200&haunhealthycode=200"

// Health is the response of sys/health.
type Health struct {
	Initialized         bool   `json:"initialized"`
	Sealed              bool   `json:"sealed"`
	Standby             bool   `json:"standby"`
	PerformanceStandby  bool   `json:"performance_standby"`
	ReplicationDRMode   string `json:"replication_dr_mode"`
	ServerTimeUTC       int64  `json:"server_time_utc"`
	Version             string `json:"version"`      // empty: redacted
	ClusterName         string `json:"cluster_name"` // empty: redacted, or the server is sealed
	ClusterID           string `json:"cluster_id"`
	RemovedFromCluster  bool   `json:"removed_from_cluster"`  // see [Removed]
	HAConnectionHealthy *bool  `json:"ha_connection_healthy"` // of a standby to the active node; nil: not reported
	// License is reported only by Vault Enterprise.
	License struct {
		ExpiryTime string `json:"expiry_time"`
	} `json:"license,omitzero"`
}

// UnmarshalJSON refuses an object without initialized, sealed and standby: it would look like an active node.
func (h *Health) UnmarshalJSON(b []byte) error {
	var required struct {
		Initialized, Sealed, Standby *bool
	}
	if err := json.Unmarshal(b, &required); err != nil {
		return err
	}
	if required.Initialized == nil || required.Sealed == nil || required.Standby == nil {
		return errors.New("initialized, sealed or standby is missing")
	}
	type fields Health
	return json.Unmarshal(b, (*fields)(h))
}

// Health requests sys/health, which needs no token.
func (c *Client) Health(ctx context.Context) (Health, error) {
	var h Health
	if err := c.Read(ctx, healthPath, nil, &h); err != nil {
		return Health{}, err
	}
	// For ten seconds after its start, a standby reports a healthy connection even if no node is active. It learns the
	// replication mode only from an answer of the active node.
	neverAnswered := h.Standby && h.ReplicationDRMode == "unknown"
	if neverAnswered && h.HAConnectionHealthy != nil {
		h.HAConnectionHealthy = new(false)
	}
	return h, nil
}

// Removed reports whether a server with removed_from_cluster was removed from its cluster. Vault 1.21 keeps reporting that after it was slow to
// replay the log that it joined with, since it is missing from older configurations (hashicorp/vault#32099): it seals itself, is unsealed, and serves
// as any other. A server that was removed stays sealed, or is a standby without a connection to the active node.
func Removed(sealed, active bool, haConnectionHealthy *bool) bool {
	return sealed || !active && (haConnectionHealthy == nil || !*haConnectionHealthy)
}

// SealStatus is the response of sys/seal-status.
type SealStatus struct {
	Type               string `json:"type"` // "shamir", "transit", …
	Initialized        bool   `json:"initialized"`
	Sealed             bool   `json:"sealed"`
	RemovedFromCluster bool   `json:"removed_from_cluster"`
	Migration          bool   `json:"migration"` // the seal is being changed, and the active node has not done so yet
	Progress           int    `json:"progress"`  // the number of shares that a sealed server has
	Threshold          int    `json:"t"`
}

// SealStatus requests sys/seal-status, which needs no token.
func (c *Client) SealStatus(ctx context.Context) (SealStatus, error) {
	var s SealStatus
	err := c.Read(ctx, "sys/seal-status", nil, &s)
	return s, err
}

// Leader is the response of sys/leader.
type Leader struct {
	IsSelf         bool   `json:"is_self"`
	ActiveTime     string `json:"active_time"`            // since when this server is active
	Address        string `json:"leader_address"`         // URL of the active node's API
	ClusterAddress string `json:"leader_cluster_address"` // URL of its cluster port
}

// Leader requests sys/leader, which needs no token.
func (c *Client) Leader(ctx context.Context) (Leader, error) {
	var l Leader
	err := c.Read(ctx, "sys/leader", nil, &l)
	return l, err
}
