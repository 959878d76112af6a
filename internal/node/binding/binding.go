// Package binding describes how a node's encrypted partitions are bound to its TPM. Package rebind changes that.
package binding

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
)

// StatusPath contains the [Status], for the programs that can read neither the TPM nor the partitions.
const StatusPath = "/run/hostcheck/binding.json"

// LongestAnnouncement limits how long a node expects a change.
const LongestAnnouncement = 7 * 24 * time.Hour

// Status is zero while the partitions are open, and bound in the usual way.
type Status struct {
	// Locked means that the TPM has not opened a partition in this boot.
	Locked bool `json:"locked,omitempty"`
	// Obstacle says why not even the recovery key would bind the partitions to this state of the machine.
	Obstacle string `json:"obstacle,omitempty"`
	// Problem says why the node could not finish or end an announced change.
	Problem   string        `json:"problem,omitempty"`
	Announced *Announcement `json:"announced,omitempty"`
	// Outdated means that other code has booted than the announcement allows.
	Outdated bool `json:"outdated,omitempty"`
}

// Change is what may differ at a later boot, beside the firmware's keys.
type Change struct {
	// AnyCode lets any program that starts on the machine open the partitions.
	AnyCode bool   `json:"any_code,omitempty"`
	Next    Kernel `json:"next_kernel,omitzero"`
}

// Kernel is a unified kernel image. The digests are SHA-256 in hex.
type Kernel struct {
	Authenticode string `json:"authenticode"`
	Certificate  string `json:"certificate"`
}

// Announcement is a change that the node expects.
type Announcement struct {
	Change
	By    string    `json:"by"`
	Until time.Time `json:"until"`
}

// ReadStatus reads the status of the node whose files are below root.
func ReadStatus(root string) (Status, error) {
	var s Status
	content, err := text.ReadFile(filepath.Join(root, StatusPath))
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(content, &s)
	}
	return s, err
}

// Expects reports whether the partitions would open for a kernel with another certificate.
func (s Status) Expects(k Kernel) bool {
	if s.Announced == nil || s.Outdated {
		return false
	}
	return s.Announced.AnyCode || s.Announced.Next == k
}
