package messages

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// SealParameters are those of [operator.Seal].
type SealParameters struct {
	Data       bool `json:"data,omitempty"`       // also read which shares the data requires
	Candidates bool `json:"candidates,omitempty"` // also look where the join block leads
}

// Seal describes the seal of a server. It is the result of [operator.Seal] and [operator.Unseal].
type Seal struct {
	Type      string          `json:"type"`
	Sealed    bool            `json:"sealed"`
	Migration bool            `json:"migration,omitempty"`
	Tally     keyshares.Tally `json:"tally"`
	Nonce     string          `json:"nonce,omitempty"` // changes when the server forgets the shares

	Data        raftdata.Keys `json:"data,omitzero"`
	DataProblem string        `json:"data_problem,omitempty"`
	Candidates  []string      `json:"candidates,omitempty"`  // hosts
	LoginMount  string        `json:"login_mount,omitempty"` // of the cert auth method
}

// ReceiptParameters are those of [operator.Receipt].
type ReceiptParameters struct {
	Envelope string `json:"envelope"` // its id
	Receipt  string `json:"receipt,omitempty"`
	Discard  bool   `json:"discard,omitempty"` // delete it without a receipt; only an admin may set it
}

// Share is a key share in the clear.
type Share struct {
	Holder string `json:"holder,omitempty"` // empty: unknown
	Secret []byte `json:"secret"`
}

// Format keeps the secret out of messages and logs.
func (s Share) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "the share of %q", s.Holder) }

// Validate checks the share's form.
func (s Share) Validate() error {
	if s.Holder != "" && !names.IsName(s.Holder) {
		return errors.New("the holder's name is invalid")
	}
	return keyshares.CheckForm(s.Secret)
}

// UnsealParameters are those of [operator.Unseal].
type UnsealParameters struct {
	Share
	Migrate bool `json:"migrate,omitempty"`
}

// CeremonyParameters are those of [operator.Ceremony], whose result is a [keyshares.Ceremony] or null.
type CeremonyParameters struct {
	Purpose keyshares.Purpose `json:"purpose"`
	Token   []byte            `json:"token,omitempty"` // of the server; empty: the agent's
}

// Validate checks the parameters.
func (p CeremonyParameters) Validate() error {
	if !slices.Contains(keyshares.Purposes(), p.Purpose) {
		return fmt.Errorf("unknown purpose %.40q", p.Purpose)
	}
	return nil
}

// ConveneParameters are those of [operator.Convene].
type ConveneParameters struct {
	CeremonyParameters
	For    keyshares.Roster `json:"for,omitzero"`
	Cancel string           `json:"cancel,omitempty"` // start nothing, but end the ceremony with this id
}

// Validate checks the parameters.
func (p ConveneParameters) Validate() error {
	if err := p.CeremonyParameters.Validate(); err != nil || p.Cancel != "" {
		return err
	}
	if p.Purpose == keyshares.GenerateRoot && len(p.For.Holders) != 1 {
		return errors.New("a root token goes to exactly one person")
	}
	return p.For.Validate()
}

// ApproveParameters are those of [operator.Approve]. ID and Stage are what the holder has seen and confirmed.
type ApproveParameters struct {
	CeremonyParameters
	Share
	ID        string          `json:"id"`
	Stage     keyshares.Stage `json:"stage"`
	LastProof LastProof       `json:"last_proof,omitempty"`
}

// LastProof says what a node does with a share that would finish a rekey. Without it, the node takes a backup and then
// uses the share.
type LastProof string

// Between these two requests, the client gets the backup off the nodes.
const (
	HoldProof LastProof = "hold" // take a backup, and do not use the share
	UseProof  LastProof = "use"
)

// Validate checks the parameters.
func (p ApproveParameters) Validate() error {
	if !slices.Contains([]LastProof{"", HoldProof, UseProof}, p.LastProof) {
		return fmt.Errorf("unknown value %.40q of last_proof", p.LastProof)
	}
	return errors.Join(p.CeremonyParameters.Validate(), p.Share.Validate())
}

// RekeyBackupParameters are those of [operator.RekeyBackup], whose result is a [snapshot.Manifest].
type RekeyBackupParameters struct {
	ID      string `json:"id"`                // of the running rekey
	Content bool   `json:"content,omitempty"` // also send the archive
}

// ExpectRekeyParameters are those of [operator.ExpectRekey].
type ExpectRekeyParameters struct{ raftdata.Announcement }

// Validate checks the parameters.
func (p ExpectRekeyParameters) Validate() error {
	const maxText = 4096
	switch {
	case !names.IsName(p.Rekey):
		return errors.New("the rekey's id is missing or invalid")
	case p.Threshold < 1 || p.Threshold > p.Shares:
		return fmt.Errorf("%d is no threshold for %d shares", p.Threshold, p.Shares)
	case len(p.Backup)+len(p.Place) > maxText:
		return fmt.Errorf("the backup's name and place are longer than %d bytes", maxText)
	case p.Backup == "":
		return nil
	}
	return snapshot.CheckName(p.Backup)
}

// SealOf converts a server's own report.
func SealOf(u keyshares.Unsealing) Seal {
	return Seal{Type: u.Type, Sealed: u.Sealed, Migration: u.Migration, Nonce: u.Nonce,
		Tally: keyshares.Tally{Progress: u.Progress, Required: u.Required}}
}
