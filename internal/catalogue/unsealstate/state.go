// Package unsealstate describes whether a node could unseal its server with the key shares that its TPM remembers. The
// node publishes the [State], and its report, its metrics and its status repeat it.
package unsealstate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/text"
)

const (
	// Directory exists if the image was baked with self_unseal.
	Directory = "/run/hostcheck-unseal"
	// Path contains the [State]. systemd removes the file when the server stops.
	Path = Directory + "/state.json"
	// UnsealedPath exists if the server has been unsealed since its start. systemd removes it likewise.
	UnsealedPath = Directory + "/unsealed"
	// attemptPath is the runtime directory of hostcheck-unseal@start.service.
	attemptPath = "/run/hostcheck-unsealing"
)

// Condition says what would happen at the next start of the server.
type Condition string

// The conditions of a node.
const (
	Ready      Condition = "ready"      // the TPM releases shares that open the data
	Unneeded   Condition = "unneeded"   // the seal is not shamir
	Unenrolled Condition = "unenrolled" // the node remembers no share, or too few
	Outdated   Condition = "outdated"   // the shares have opened the data, and no longer do
	Unreadable Condition = "unreadable" // the TPM does not release the shares, or a file cannot be read
	Held       Condition = "held"       // the server was sealed while it ran
	Unknown    Condition = "unknown"    // the server is not running
)

// Conditions lists all conditions.
func Conditions() []Condition {
	return []Condition{Ready, Unneeded, Unenrolled, Outdated, Unreadable, Held, Unknown}
}

// State contains no secret.
type State struct {
	Condition Condition `json:"condition"`
	// Reason is the error behind [Unreadable] or [Unknown].
	Reason string `json:"reason,omitempty"`
	// Given names the holder of each share of a set that does not open the data yet. A typed share has an empty name.
	Given []string `json:"given,omitempty"`
	// Required is the threshold of the data. It is zero if the server has no data.
	Required int `json:"required,omitempty"`
}

// IsReady reports whether the node would unseal itself. The state may be nil.
func (s *State) IsReady() bool { return s != nil && s.Condition == Ready }

// Enrolled reports whether enough holders have once let the node remember their shares.
func (s State) Enrolled() bool {
	return slices.Contains([]Condition{Ready, Outdated, Held}, s.Condition)
}

// NeedsEnrolment reports whether the key holders can make the node ready by enrolling it.
func (s State) NeedsEnrolment() bool {
	return slices.Contains([]Condition{Unenrolled, Outdated, Unreadable}, s.Condition)
}

// Obstacle says why the node could not unseal itself, or returns "".
func (s State) Obstacle() string {
	switch s.Condition {
	case Ready, Unneeded:
		return ""
	case Unenrolled:
		return "too few key holders have enrolled it"
	case Outdated:
		return "a rekey or a restore has outdated the shares that it remembers"
	case Unreadable:
		return "it cannot use the shares that it remembers (" + s.Reason + ")"
	case Held:
		return "its server was sealed while it ran, which only the key holders undo"
	}
	return s.Reason
}

// Read returns the state of a node whose image was baked with self_unseal.
func Read(readFile func(string) ([]byte, error)) State {
	var s State
	content, err := readFile(Path)
	if errors.Is(err, fs.ErrNotExist) {
		return State{Condition: Unknown, Reason: "its server is not running"}
	}
	if err == nil {
		err = json.Unmarshal(content, &s)
	}
	if err == nil && !slices.Contains(Conditions(), s.Condition) {
		err = fmt.Errorf("unknown condition %.40q", s.Condition)
	}
	if err != nil {
		return State{Condition: Unknown, Reason: fmt.Sprintf("read %s: %v", Path, err)}
	}
	return s
}

// Of returns the state of the node at a root, or nil if its image was baked without self_unseal.
func Of(root string) *State {
	if _, err := os.Lstat(filepath.Join(root, Directory)); err != nil {
		return nil
	}
	return new(Read(func(name string) ([]byte, error) { return text.ReadFile(filepath.Join(root, name)) }))
}

// Attempting reports whether the node is about to unseal its server, which therefore does not wait for key holders yet.
// Call it before asking the server.
func Attempting(root string) bool {
	_, err := os.Lstat(filepath.Join(root, attemptPath))
	return err == nil
}
