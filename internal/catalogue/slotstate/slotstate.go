// Package slotstate is what a node with two slots remembers about its upgrades. Package node/slot writes it, and
// controls and the operator's API read it. Both slots share the file, so later versions may only add fields.
package slotstate

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Paths on a node.
const (
	Directory = "/var/lib/hostcheck/slots"
	Path      = Directory + "/state.json"
	// ServerPath contains the version of the image's server. Only images with two slots have the file.
	ServerPath = "/usr/lib/strongroom/server-release"
	// CertificatePath contains the SHA-256 of the certificate that signs the kernel. Unsigned images lack the file.
	CertificatePath = "/usr/lib/strongroom/secure-boot-certificate"
	// KeysPath contains the public keys that may sign an upgrade, beside the key that has signed the running image.
	KeysPath = "/usr/lib/strongroom/upgrade-keys.pem"
)

// MaxSize is the limit of the file, in bytes.
const MaxSize = 1 << 20

// Image identifies an image.
type Image struct {
	Name     string `json:"name,omitempty"`
	Version  string `json:"version,omitempty"`
	RootHash string `json:"root_hash"`
}

func (i Image) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s %s (root hash %.12s)", i.Name, i.Version, i.RootHash))
}

// Trial is an image that will start at the next boot, or that has started and is not yet permanent.
type Trial struct {
	Image
	// AllowOlderServer lets its server open data that a newer server has opened.
	AllowOlderServer bool `json:"allow_older_server,omitempty"`
	// Reason is why the trial has given up, or what it is waiting for. It is empty if the trial had no chance to record one.
	Reason string `json:"reason,omitempty"`
	// AwaitsOperator means that the gate has passed, and that the trial lacks only the request of an operator.
	AwaitsOperator bool `json:"awaits_operator,omitempty"`
}

// Failure is an image whose trial has ended in a return to the other slot.
type Failure struct {
	Image
	Reason string    `json:"reason"`
	Time   time.Time `json:"time"` // of the return
	// Unattended means that the trial lacked only the request of an operator, and that no client has reported trying to
	// send one. Such a failure says nothing about the image.
	Unattended bool `json:"unattended,omitempty"`
}

// State is the content of the file.
type State struct {
	// Staged is the complete and verified image in the idle slot. It does not start until it is armed.
	Staged *Image `json:"staged,omitempty"`
	Trial  *Trial `json:"trial,omitempty"`
	// Failed lists the bad images, the latest last.
	Failed []Failure `json:"failed,omitempty"`
	// FellBack is the root hash of the latest trial if it has failed.
	FellBack string `json:"fell_back,omitempty"`
	// NewestServer is the version of the newest server that was allowed to open the data.
	NewestServer string `json:"newest_server,omitempty"`
}

// Format is the format of the file.
var Format = stored.Format[State]{Schema: "strongroom.slots/v1", Identity: []string{"root_hash"}}

// Parse reads the file.
func Parse(content []byte) (State, error) {
	if len(content) > MaxSize {
		return State{}, fmt.Errorf("%s is larger than %d bytes", Path, MaxSize)
	}
	s, err := Format.Decode(content)
	if err != nil {
		return State{}, fmt.Errorf("%s: %w", Path, err)
	}
	if _, ok := release.Parse(s.NewestServer); !ok && s.NewestServer != "" {
		return State{}, fmt.Errorf("%s: newest_server: %q is not a version", Path, s.NewestServer)
	}
	return s, nil
}

// Read reads the file with read. A node that has never written it has the zero State.
func Read(read func(path string) ([]byte, error)) (State, error) {
	content, err := read(Path)
	if errors.Is(err, fs.ErrNotExist) {
		return State{}, nil
	}
	if err != nil {
		return State{}, err
	}
	return Parse(content)
}

// ReadServer reads the version of the running image's server.
func ReadServer(read func(path string) ([]byte, error)) (release.Version, error) {
	content, err := read(ServerPath)
	if err != nil {
		return release.Version{}, err
	}
	v, ok := release.Parse(strings.TrimSpace(string(content)))
	if !ok {
		return v, fmt.Errorf("%s: %.40q is not a version", ServerPath, content)
	}
	return v, nil
}

// RootHash returns the root hash among the kernel's arguments. As in systemd, the last one counts.
func RootHash(arguments []string) (hash string) {
	for _, a := range arguments {
		if value, ok := strings.CutPrefix(a, "roothash="); ok {
			hash = value
		}
	}
	return hash
}

// OnTrial reports whether the image with this root hash is the trial.
func (s State) OnTrial(rootHash string) bool { return s.Trial != nil && s.Trial.RootHash == rootHash }

// Failure returns the failure of an image, or nil.
func (s State) Failure(rootHash string) *Failure {
	for i, f := range s.Failed {
		if f.RootHash == rootHash {
			return &s.Failed[i]
		}
	}
	return nil
}

// CheckNotFailed returns an error if a trial has shown that the image does not work on this node.
func (s State) CheckNotFailed(rootHash string) error {
	f := s.Failure(rootHash)
	if f == nil || f.Unattended {
		return nil
	}
	return fmt.Errorf("%s has failed on this node before: %s", f.Image, f.Reason)
}

// Older reports whether a server is older than one that has opened the data.
func (s State) Older(server release.Version) bool {
	newest, _ := release.Parse(s.NewestServer)
	return server.Before(newest)
}

// Admits reports whether the server of the image with this root hash may open the data.
func (s State) Admits(rootHash string, server release.Version) bool {
	return !s.Older(server) || s.OnTrial(rootHash) && s.Trial.AllowOlderServer
}
