package messages

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// Deposit is a [keyshares.Copy] in transit, and an item of [operator.Deposits].
type Deposit struct {
	Envelope json.RawMessage `json:"envelope"` // may have fields of a later release
	Proof    keyshares.Proof `json:"proof"`
}

// DepositOf encodes a copy.
func DepositOf(c keyshares.Copy) (Deposit, error) {
	content, err := c.Bytes()
	return Deposit{content, c.Proof}, err
}

// Copy decodes the deposit.
func (d Deposit) Copy() (keyshares.Copy, error) {
	e, err := keyshares.ParseEnvelope(d.Envelope)
	if err != nil {
		return keyshares.Copy{}, fmt.Errorf("read a deposit: %w", err)
	}
	if !e.IsStorable() {
		return keyshares.Copy{}, errors.New("a deposit must be a key share that is encrypted with age, and that has a check value")
	}
	return keyshares.CopyOf(e, d.Proof), nil
}

// DepositParameters are those of [operator.Deposit].
type DepositParameters struct {
	Shares []Deposit `json:"shares"`
}
