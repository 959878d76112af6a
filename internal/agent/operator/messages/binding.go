package messages

import "github.com/strongroom/strongroom/internal/node/binding"

// AnnounceParameters are those of the operation announce, whose result is an [Outcome].
type AnnounceParameters struct {
	binding.Change
	Seconds int64 `json:"seconds,omitempty"`
	Cancel  bool  `json:"cancel,omitempty"`
}

// MaxRecoveryKeys limits the keys of one node. Each interrupted first boot leaves one that opens nothing.
const MaxRecoveryKeys = 16

// Escrow is the result of the operation escrow.
type Escrow struct {
	Files [][]byte `json:"files"` // encrypted with age
}

// UnlockParameters are those of the operation unlock, whose result is an [Outcome].
type UnlockParameters struct {
	Keys []string `json:"keys"`
}
