package credential

import (
	"encoding/json"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/text"
)

const (
	// StatePath contains the [State].
	StatePath = "/run/hostcheck/credentials.json"
	// NamesPath lists the changed credentials in the node's store, for a boot on which the store cannot be read. It
	// exists only if there are any.
	NamesPath = "/var/lib/hostcheck/changed-credentials.json"
)

// State names the credentials that differ from the source's. It contains no value.
type State struct {
	Cluster string   `json:"cluster,omitempty"` // for which an admin has to sign a value
	Changed []string `json:"changed,omitempty"`
	Removed []string `json:"removed,omitempty"`
	Ignored []string `json:"ignored,omitempty"` // changes that the node cannot read or verify
}

// ReadState returns the state of the node at root. It is empty until hostcheck configure has found a node.hcl.
func ReadState(root string) State {
	var s State
	content, err := text.ReadFile(filepath.Join(root, StatePath))
	if err != nil || json.Unmarshal(content, &s) != nil {
		return State{}
	}
	return s
}

// These notices are followed by a colon and the names. Clients recognize them, so they must not be reworded.
const (
	ChangedNotice = "an admin has changed credentials, which are used until their source changes"
	RemovedNotice = "an admin has removed credentials"
)

// Notices describes the state for the node's status.
func (s State) Notices() []string {
	var notices []string
	add := func(sentence string, names []string) {
		if len(names) > 0 {
			notices = append(notices, sentence+": "+strings.Join(names, ", "))
		}
	}
	add(ChangedNotice, s.Changed)
	add(RemovedNotice, s.Removed)
	add("changed credentials could not be read or verified, and are not in use; send them again, or discard them with "+
		"imagebuild node reload --restore-credential", s.Ignored)
	return notices
}
