package raftdata

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Damage is the effect of a rekey of which the server has committed only the first writes.
type Damage string

// The kinds of damage.
const (
	// NoShares means that neither the old nor the new shares are of any use.
	NoShares Damage = "no-shares"
	// NewShares means that the server takes the new shares, but requires the old number of them. Another rekey repairs it.
	NewShares Damage = "new-shares"
	// UnknownDamage is one of the two. The Raft log no longer says which.
	UnknownDamage Damage = "unknown"
)

// Announcement is what the members are told before the last proof of a rekey.
type Announcement struct {
	Rekey     string `json:"rekey,omitempty"`
	Threshold int    `json:"threshold,omitempty"`
	Shares    int    `json:"shares,omitempty"`
	Backup    string `json:"backup,omitempty"` // the last archive that the old shares open
	Place     string `json:"place,omitempty"`  // where it is, apart from the nodes
}

// Tear describes a torn rekey. It is zero if the keys are whole.
type Tear struct {
	Damage Damage `json:"damage"`
	// RecoveryKeys means that the server unseals itself, and so still starts.
	RecoveryKeys bool `json:"recovery_keys,omitempty"`
	// Announcement is zero if the rekey was made by other means than imagebuild.
	Announcement
}

// Exists reports whether a rekey was torn.
func (t Tear) Exists() bool { return t.Damage != "" }

// EndangersData reports whether a stopped server, or a new backup, may never be unsealed.
func (t Tear) EndangersData() bool { return t.Exists() && !t.RecoveryKeys }

// CheckStop returns why an unsealed server must not be stopped, or nil. Everything that stops a server asks it.
func (t Tear) CheckStop() error {
	if !t.EndangersData() {
		return nil
	}
	return t.Err()
}

// Err describes the tear and its remedy. It is nil if the keys are whole.
func (t Tear) Err() error {
	if !t.Exists() {
		return nil
	}
	return hints.With(errors.New(t.Problem()), t.Remedy())
}

// Problem says what has happened, within a sentence.
func (t Tear) Problem() string {
	which := "a rekey"
	if t.Rekey != "" {
		which = fmt.Sprintf("the rekey %.8s", t.Rekey)
	}
	switch {
	case t.RecoveryKeys:
		return which + " was torn, so the old recovery keys are void, and the new ones are only partly in effect"
	case t.Damage == NoShares:
		return which + " was torn, so no shares can bring a stopped server back"
	}
	return which + " was torn, so a stopped server may never be unsealed again"
}

// Remedy says what to do, within a sentence.
func (t Tear) Remedy() string {
	const guide = ": see imagebuild help torn-rekey"
	restore := "restore the last backup from before the rekey"
	if t.Backup != "" {
		restore = fmt.Sprintf("restore %s (%s)", t.Backup, t.Place)
	}
	if t.Damage == NoShares {
		return "keep the servers running, save what was written since the rekey, and " + restore + " with the old shares" + guide
	}
	return "repair it with imagebuild rekey start, which the new holders approve; if the server rejects their shares, " + restore + guide
}

// RemedyForAbsentMember is for a member that does not serve. The others may have finished the rekey without it.
func (t Tear) RemedyForAbsentMember() string {
	return "if the other members serve once they are unsealed, and report no torn rekey, reset or replace this node; otherwise " + t.Remedy()
}
