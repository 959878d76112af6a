// Package clusterstatus summarizes the cluster of a directory, and says what people should do. It needs only the role reader.
package clusterstatus

import (
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/node/expiry"
)

// Schema versions the report.
const Schema = "strongroom.status/v1"

// State says whether clients can use a cluster.
type State string

// The states.
const (
	Serving State = "serving"
	Sealed  State = "sealed" // key holders can help
	Down    State = "down"   // nodes answer, and none serves
	Silent  State = "silent" // no node answers
	Absent  State = "absent" // no node answers, and the directory knows of no cluster
	// Destroyed means that no node answers, and that imagebuild destroy has finished.
	Destroyed State = "destroyed"
)

// Report is a cluster at one moment.
type Report struct {
	Schema  string    `json:"schema"`
	Time    time.Time `json:"time"`
	Cluster string    `json:"cluster"`
	State   State     `json:"state"`
	Address string    `json:"address"`
	Nodes   []Node    `json:"nodes"`
	Quorum  *Quorum   `json:"quorum,omitempty"` // nil if no node knows the members
	Backup  Backup    `json:"backup"`

	Recovery Recovery           `json:"recovery"`
	Audit    backups.AuditState `json:"audit"`
	// Starting means that the state is Absent, but that up is running here or has written seeds.
	Starting bool `json:"starting,omitempty"`
	// Teardown is set from the beginning of imagebuild destroy until the cluster is restored.
	Teardown clusterdir.Teardown `json:"teardown,omitzero"`
	// Warning is what everybody should know about the platform, even if the cluster is healthy.
	Warning string `json:"warning,omitempty"`
	// Expiry contains what has an end date, the earliest first.
	Expiry          []Ending          `json:"expiry"`
	Vulnerabilities *Vulnerabilities  `json:"vulnerabilities,omitempty"` // nil without a scan
	Directory       Comparison        `json:"directory"`
	Tasks           []clusterdir.Task `json:"tasks"` // the most urgent first
	Warnings        []Warning         `json:"warnings,omitempty"`
	Blocked         *Blocked          `json:"blocked,omitempty"`
	// DownloadFeeds is the command that gets the feeds. It is empty if there are some.
	DownloadFeeds string `json:"download_feeds,omitempty"`
}

// Node is a machine of the cluster.
type Node struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	// Lacks says what keeps the node from being a verified member.
	Lacks  string               `json:"lacks,omitempty"`
	Status *operator.NodeStatus `json:"status,omitempty"`
}

// Quorum counts voters.
type Quorum struct {
	Voters   int `json:"voters"`
	Required int `json:"required"`
	Serving  int `json:"serving"` // A silent node does not count.
	// OldServers are the voters from before a move, which cannot be asked.
	OldServers int `json:"old_servers,omitempty"`
	// Confirmed means that a leader has just listed the voters.
	Confirmed bool `json:"confirmed"`
}

// Backup contains the times of the last backup and the last rehearsal, if they are known.
type Backup struct {
	Taken     time.Time `json:"taken,omitzero"`
	Rehearsed time.Time `json:"rehearsed,omitzero"`
	// StayedSealed means that the last rehearsal could not unseal its server.
	StayedSealed    bool `json:"stayed_sealed,omitempty"`
	RehearsalFailed bool `json:"rehearsal_failed,omitempty"`
}

// Ending is something with an end date, and the places that have it.
type Ending struct {
	expiry.Entry
	On []string `json:"on"`
}

// Vulnerabilities is the result of a scan of the last image that was baked.
type Vulnerabilities struct {
	Image   string              `json:"image"` // its version
	Verdict scan.Verdict        `json:"verdict"`
	Actions map[scan.Action]int `json:"actions"`
	Gaps    []string            `json:"gaps,omitempty"`
}

// Comparison says how the directory differs from what runs.
type Comparison struct {
	// Complete means that all files could be read, and that all nodes have answered.
	Complete    bool     `json:"complete"`
	Differences []string `json:"differences"` // sentences
	// doubt says what the server has not let an admin check. It may be nil.
	doubt error
}
