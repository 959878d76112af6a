package keyshares

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Purpose is what a [Ceremony] makes. It is also the name of its command.
type Purpose string

// The purposes.
const (
	Rekey        Purpose = "rekey"
	GenerateRoot Purpose = "generate-root"
)

// Noun names the ceremony within a sentence.
func (p Purpose) Noun() string {
	if p == GenerateRoot {
		return "root token request"
	}
	return string(p)
}

// Purposes lists the purposes. One ceremony of each can run at a time.
func Purposes() []Purpose { return []Purpose{Rekey, GenerateRoot} }

// Stage is what a [Ceremony] waits for.
type Stage string

// The stages. Only a rekey has the stage Proving.
const (
	Approving Stage = "approving" // the present holders give their shares
	Proving   Stage = "proving"   // the new holders give their new shares, which are not valid yet
	Finished  Stage = "finished"
	// Foreign means that somebody has used the server's own API for it, that the node has lost a response, or that
	// the server is stuck with a wrong share. It can only be cancelled.
	Foreign Stage = "foreign"
)

// Ceremony is a procedure in which holders take part one after the other. It lives in the memory of the active node.
type Ceremony struct {
	Purpose Purpose   `json:"purpose"`
	ID      string    `json:"id"`
	Nonce   string    `json:"nonce,omitempty"` // the server's, unless that is the ID
	Stage   Stage     `json:"stage"`
	By      string    `json:"started_by,omitempty"`
	Started time.Time `json:"started,omitzero"`
	// For are the holders of the new shares, or the one person who gets the root token.
	For   Roster `json:"for,omitzero"`
	Tally Tally  `json:"tally"` // of this stage
	// Backup is set once the last proof of a rekey has been offered, unless the node takes no backups.
	Backup *Backup `json:"backup,omitempty"`
	// Rotates means that the node may rotate the data key, which it does just before the last proof of a rekey.
	Rotates bool `json:"rotates_data_key,omitempty"`
	// Held means that the node has not used the share of this request, which would have been the last proof.
	Held bool `json:"held,omitempty"`
}

// Backup is the last backup that the old shares of a rekey open.
type Backup struct {
	Archive string `json:"archive,omitempty"`
	Sink    string `json:"sink,omitempty"`    // an object store, if one has the archive
	Problem string `json:"problem,omitempty"` // why no sink has it
}

// ServerNonce returns the name under which the server knows the ceremony.
func (c *Ceremony) ServerNonce() string { return cmp.Or(c.Nonce, c.ID) }

// InTheWay is the error of a request that cannot be served while the ceremony exists.
func (c *Ceremony) InTheWay() error {
	cancel := "an admin runs imagebuild " + string(c.Purpose) + " cancel"
	if c.Stage == Foreign {
		return hints.With(fmt.Errorf("the %s %.8s cannot go on: it was interrupted, has got a wrong share, "+
			"or somebody has used the server's own API for it", c.Purpose.Noun(), c.ID),
			"the present shares stay valid; "+cancel+", and starts again")
	}
	return hints.With(fmt.Errorf("%s has already started the %s %.8s, for %s", c.By, c.Purpose.Noun(), c.ID, strings.Join(c.For.Names(), ", ")),
		"the holders finish it, or "+cancel)
}

// Tally counts the shares that a server has collected.
type Tally struct {
	Progress int `json:"progress"`
	Required int `json:"required"`
	// Given names the holders. A share that was sent to the server's own API has no name.
	Given []string `json:"given,omitempty"`
}

// RunDirectory contains the state of the ceremonies and of an unsealing. It is in memory, as the server's own state is.
const RunDirectory = "/run/hostcheck/shares"

// CeremonyPath is the file that describes a running ceremony. It contains no secret.
func CeremonyPath(p Purpose) string { return RunDirectory + "/" + string(p) + ".json" }

// ReadCeremony returns the ceremony that was started on the node below root, or nil. The server forgets a ceremony when
// it ceases to be active, and the file stays until the next request of a holder.
func ReadCeremony(root string, p Purpose) (*Ceremony, error) {
	content, err := text.ReadFile(filepath.Join(root, CeremonyPath(p)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var c Ceremony
	if err == nil {
		err = json.Unmarshal(content, &c)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", CeremonyPath(p), err)
	}
	return &c, nil
}
