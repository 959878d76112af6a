package messages

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// MaxPieces is the number of pieces whose names fit into a request.
const MaxPieces = 500

// SealAuditParameters are those of [operator.SealAudit].
type SealAuditParameters struct {
	// Upload also waits for an attempt to upload the pieces. Its failure is part of the result.
	Upload bool `json:"upload,omitempty"`
}

// AuditMonthsParameters are those of [operator.AuditMonths].
type AuditMonthsParameters struct {
	Sink  string    `json:"sink,omitempty"` // empty: the node's outbox
	Since time.Time `json:"since,omitzero"`
}

// AuditMonths is the result of [operator.AuditMonths].
type AuditMonths struct {
	Months []string `json:"months"`
}

// ListPiecesParameters are those of [operator.ListPieces], each of whose items is a list of [audittrail.Listed].
type ListPiecesParameters struct {
	Sink  string `json:"sink,omitempty"` // empty: the node's outbox
	Month string `json:"month"`
}

// DownloadPiecesParameters are those of [operator.DownloadPieces]. Only the name of a piece can be decoded, so no other
// file or object can be read.
type DownloadPiecesParameters struct {
	Sink   string             `json:"sink,omitempty"` // empty: the node's outbox
	Pieces []audittrail.Piece `json:"pieces"`
}

// Validate checks the parameters.
func (p DownloadPiecesParameters) Validate() error {
	switch {
	case len(p.Pieces) > MaxPieces:
		return fmt.Errorf("a request may name at most %d pieces", MaxPieces)
	case slices.ContainsFunc(p.Pieces, audittrail.Piece.IsZero):
		return errors.New("the name of a piece is empty")
	}
	return nil
}

// SentPiece is an item of [operator.DownloadPieces]. It follows the bytes of its piece, in the order of the request.
type SentPiece struct {
	Missing bool   `json:"missing,omitempty"`
	Damaged bool   `json:"damaged,omitempty"`
	Error   string `json:"error,omitempty"` // any other failure
}

// NoteFetchedParameters are those of [operator.NoteFetched].
type NoteFetchedParameters struct {
	// Through has, for each stream, the number up to which the client has a verified copy of all pieces in the outbox.
	Through map[string]uint64 `json:"through"`
}
