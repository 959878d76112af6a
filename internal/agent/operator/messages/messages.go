// Package messages defines the parameters and results of the operations that change a node. Package procedure sends
// them from a workstation, and package change executes them on the node.
package messages

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
)

// SurveyParameters are those of [operator.Survey].
type SurveyParameters struct {
	// Raft also reads the Raft data, and searches for an active node. That takes seconds if members do not respond.
	Raft bool `json:"raft,omitempty"`
}

// Survey describes a node.
type Survey struct {
	operator.Node
	Cluster      string            `json:"cluster,omitempty"` // its name; empty: the node is not configured
	Address      string            `json:"address,omitempty"` // for Raft, as host:port
	Condition    cluster.Condition `json:"condition"`
	Seal         string            `json:"seal,omitempty"`
	Held         bool              `json:"held,omitempty"`      // see [node.HeldPath]
	HeldAt       time.Time         `json:"held_at,omitzero"`    // when a recovery has last held it
	Resetting    bool              `json:"resetting,omitempty"` // see [node.ResetPath]
	Notices      []string          `json:"notices,omitempty"`
	APIAddr      string            `json:"api_addr,omitempty"`
	ConfigDigest string            `json:"config_sha256,omitempty"` // of the node.hcl in use
	Joins        bool              `json:"joins,omitempty"`         // its node.hcl has a join block
	Credentials  *credential.State `json:"credentials,omitempty"`
	// SealHeld means that the server was sealed on purpose, and does not start without [StopParameters.LiftSeal].
	SealHeld bool `json:"seal_held,omitempty"`
	// LostByStop is as in [cluster.LocalState].
	LostByStop bool `json:"lost_by_stop,omitempty"`
	// Slots is nil on a node with one slot, and if SlotsProblem says why they cannot be read.
	Slots        *operator.Slots `json:"slots,omitempty"`
	SlotsProblem string          `json:"slots_problem,omitempty"`

	// Keys is set together with Raft.
	Keys    raftdata.Keys  `json:"keys,omitzero"`
	Raft    raftdata.State `json:"raft,omitzero"`
	Problem string         `json:"problem,omitempty"`     // why the Raft data cannot be read
	Leader  string         `json:"active_node,omitempty"` // Raft address of an active node that this node can see
	// Running are the Raft addresses of the members whose servers this node can see, even if they are sealed or hang.
	Running []string `json:"running,omitempty"`
}

// LostByStopReason explains [Survey.LostByStop].
const LostByStopReason = "the server takes itself for removed, so nobody can unseal it after a stop"

// StopParameters are those of every operation that may stop the server. Only an admin may set them.
type StopParameters struct {
	RiskQuorum bool `json:"risk_quorum,omitempty"`
	// Witnesses are the ids of the nodes that the client has just seen serve. See [cluster.Pause].
	Witnesses []string `json:"witnesses,omitempty"`
	// Restored is the id of a cluster that the client has restored on the node, which accepts it after a restart.
	Restored string `json:"restored_cluster,omitempty"`
	// LiftSeal lets a restart start a server that was sealed on purpose. It is only for a node that reports [Survey.SealHeld].
	LiftSeal bool `json:"lift_seal,omitempty"`
}

// Action is one part of a recovery.
type Action string

// The actions of [operator.Recover].
const (
	Hold         Action = "hold"          // stop the server, and keep it down
	Release      Action = "release"       // start a held server as it is
	SetPeers     Action = "set-peers"     // keep a copy, write peers.json, and start the server
	RecoveryMode Action = "recovery-mode" // the same, but start the server in recovery mode
	Undo         Action = "undo"          // return to a copy
	Discard      Action = "discard"       // delete the copies
	GenerateRoot Action = "generate-root" // restart the server, and allow generate-root without a token
)

// RecoverParameters are those of [operator.Recover].
type RecoverParameters struct {
	StopParameters
	Action Action          `json:"action"`
	Peers  []raftdata.Peer `json:"peers,omitempty"`
	Copy   string          `json:"copy,omitempty"` // for Undo, the name of a copy; empty: the newest one
	NoCopy bool            `json:"no_copy,omitempty"`
	Seen   *Seen           `json:"seen,omitempty"`
}

// Seen is what a plan assumes about a node, which refuses its part if that is no longer true. An admin may take long to
// confirm a plan. Two admins who keep different nodes each hold the other's first, so at most one of them succeeds.
type Seen struct {
	HeldAt time.Time         `json:"held_at,omitzero"`
	Last   raftdata.Position `json:"last,omitzero"` // zero: the plan does not depend on it
	// Members shows a recovery that has ended since the plan was made.
	Members []raftdata.Peer `json:"members,omitempty"`
}

// maxPeers is far more than a cluster has.
const maxPeers = 32

// Validate checks the parameters. The server does not start with an invalid peers.json.
func (p RecoverParameters) Validate() error {
	switch p.Action {
	case SetPeers, RecoveryMode:
	case Hold, Release, Undo, Discard, GenerateRoot:
		if len(p.Peers) > 0 {
			return fmt.Errorf("the action %s takes no peers", p.Action)
		}
		return nil
	default:
		return fmt.Errorf("unknown action %.40q", p.Action)
	}
	if len(p.Peers) > maxPeers || p.Action == RecoveryMode && len(p.Peers) > 1 {
		return fmt.Errorf("%d peers are too many for the action %s", len(p.Peers), p.Action)
	}
	seen, voters := map[string]bool{}, 0
	for _, peer := range p.Peers {
		host, port, err := net.SplitHostPort(peer.Address)
		if err != nil || host == "" || port == "" || peer.ID == "" || len(peer.ID)+len(peer.Address) > 512 {
			return fmt.Errorf("the peer %.80q needs an id, and an address of the form HOST:PORT", peer.ID)
		}
		if seen[peer.ID] || seen[peer.Address] {
			return fmt.Errorf("the peer %q has the id or the address of another peer", peer.ID)
		}
		seen[peer.ID], seen[peer.Address] = true, true
		if !peer.NonVoter {
			voters++
		}
	}
	if voters == 0 {
		return errors.New("a recovery needs at least one voter")
	}
	return nil
}

// ResetParameters are those of [operator.Reset].
type ResetParameters struct {
	RiskQuorum bool `json:"risk_quorum,omitempty"`
	Abandon    bool `json:"abandon,omitempty"`   // destroy the data although no other member is active
	KeepCopy   bool `json:"keep_copy,omitempty"` // set the data aside as a copy, and keep the other copies
}

// StageParameters are those of [operator.Stage]. The upload is the stream that package slotwriter describes.
type StageParameters struct {
	slotwriter.Insist                  // only an admin may allow an older image or server
	Sizes             slotwriter.Sizes `json:"sizes"`
	// Check only asks whether the node accepts the image. The upload then ends after the manifest.
	Check bool `json:"check,omitempty"`
}

// Validate checks the parameters.
func (p StageParameters) Validate() error { return p.Sizes.Validate() }

// Staging is the result of [operator.Stage].
type Staging struct {
	Staged bool `json:"staged"` // the idle slot contains the image, and was read back just now
}

// UpgradeParameters are those of [operator.Upgrade].
type UpgradeParameters struct {
	StopParameters
	RootHash    string `json:"root_hash,omitempty"`          // of the staged image
	OlderServer bool   `json:"allow_older_server,omitempty"` // only an admin may set it
	Forget      bool   `json:"forget,omitempty"`             // start no image, but forget those that have failed
	Cancel      bool   `json:"cancel,omitempty"`             // start no image, but end a staging; only an admin may set it
	// Attended starts no image. It reports that the client has tried to reach the node throughout its latest failed trial.
	Attended bool `json:"attended,omitempty"`
}

// Validate checks the parameters.
func (p UpgradeParameters) Validate() error {
	tasks := 0
	for _, given := range []bool{p.RootHash != "", p.Forget, p.Cancel, p.Attended} {
		if given {
			tasks++
		}
	}
	if tasks != 1 {
		return errors.New("an upgrade either names the root hash of the staged image, forgets the failed images, reports on a trial, or cancels a staging")
	}
	return nil
}

// Outcome is the result of an operation that has changed a node.
type Outcome struct {
	NodeID    string            `json:"node_id"`
	Condition cluster.Condition `json:"condition"` // of the server afterwards
	Summary   string            `json:"summary"`
	HeldAt    time.Time         `json:"held_at,omitzero"` // as in [Survey]
}
