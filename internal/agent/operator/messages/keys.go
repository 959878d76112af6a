package messages

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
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
	ID    string          `json:"id"`
	Stage keyshares.Stage `json:"stage"`
}

// Validate checks the parameters.
func (p ApproveParameters) Validate() error {
	return errors.Join(p.CeremonyParameters.Validate(), p.Share.Validate())
}

// SealOf converts a server's own report.
func SealOf(u keyshares.Unsealing) Seal {
	return Seal{Type: u.Type, Sealed: u.Sealed, Migration: u.Migration, Nonce: u.Nonce,
		Tally: keyshares.Tally{Progress: u.Progress, Required: u.Required}}
}
