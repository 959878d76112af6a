package backupapi

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// uploadTime is how long a store may delay a client, which can download the pieces instead.
const uploadTime = time.Minute

// Outbox keeps the pieces of the node's own audit log.
type Outbox interface {
	Seal(context.Context) (operator.AuditStatus, error)
	// Flush is like Seal, and also waits for an attempt to upload the pieces.
	Flush(context.Context) (operator.AuditStatus, error)
	NoteFetched(ctx context.Context, through map[string]uint64) (operator.AuditStatus, error)
	Sink() snapshot.Sink
}

// AuditLog serves the pieces of its cluster's audit log, which stay encrypted. It needs no server.
type AuditLog struct {
	Outbox Outbox
	// Cluster returns the cluster's name. Unlike Open, it needs no credentials.
	Cluster func() (string, error)
	// Open is that of [Archivist].
	Open func() (cluster string, sinks []snapshot.Sink, err error)
}

// Handlers returns further handlers of the worker "archive".
func (a AuditLog) Handlers() worker.Handlers {
	return worker.Handlers{
		operator.SealAudit:      worker.Handle(a.seal),
		operator.AuditMonths:    worker.Handle(a.months),
		operator.ListPieces:     worker.Handle(a.list),
		operator.DownloadPieces: worker.Handle(a.download),
		operator.NoteFetched:    worker.Handle(a.noteFetched),
	}
}

func (a AuditLog) seal(ctx context.Context, _ *worker.Call, p messages.SealAuditParameters) (operator.AuditStatus, error) {
	if p.Upload {
		limited, cancel := context.WithTimeout(ctx, uploadTime)
		defer cancel()
		if status, err := a.Outbox.Flush(limited); err == nil {
			return status, nil
		}
	}
	return a.Outbox.Seal(ctx)
}

func (a AuditLog) noteFetched(ctx context.Context, _ *worker.Call, p messages.NoteFetchedParameters) (operator.AuditStatus, error) {
	return a.Outbox.NoteFetched(ctx, p.Through)
}

// store returns the pieces in a sink of node.hcl, or in the outbox if the name is empty.
func (a AuditLog) store(sinkName string) (audittrail.Store, error) {
	if sinkName == "" {
		cluster, err := a.Cluster()
		return audittrail.In(a.Outbox.Sink(), cluster), err
	}
	cluster, sinks, err := a.Open()
	if err != nil {
		return audittrail.Store{}, err
	}
	sink, err := sinkNamed(sinks, sinkName)
	if err != nil {
		return audittrail.Store{}, err
	}
	return audittrail.In(sink, cluster), nil
}

func (a AuditLog) months(ctx context.Context, _ *worker.Call, p messages.AuditMonthsParameters) (messages.AuditMonths, error) {
	store, err := a.store(p.Sink)
	if err != nil {
		return messages.AuditMonths{}, err
	}
	months, err := store.Months(ctx, p.Since)
	return messages.AuditMonths{Months: months}, err
}

func (a AuditLog) list(ctx context.Context, call *worker.Call, p messages.ListPiecesParameters) (struct{}, error) {
	store, err := a.store(p.Sink)
	if err != nil {
		return struct{}{}, err
	}
	pieces, err := store.List(ctx, p.Month)
	if err != nil {
		return struct{}{}, err
	}
	for batch := range slices.Chunk(pieces, messages.MaxPieces) {
		if err := call.Item(batch); err != nil {
			return struct{}{}, err
		}
	}
	return struct{}{}, nil
}

func (a AuditLog) download(ctx context.Context, call *worker.Call, p messages.DownloadPiecesParameters) (struct{}, error) {
	store, err := a.store(p.Sink)
	if err != nil {
		return struct{}{}, err
	}
	return struct{}{}, store.GetAll(ctx, p.Pieces, func(_ audittrail.Piece, content []byte, failure error) error {
		if _, err := call.Write(content); err != nil {
			return err
		}
		return call.Item(outcomeOf(failure))
	})
}

func outcomeOf(failure error) messages.SentPiece {
	switch {
	case failure == nil:
		return messages.SentPiece{}
	case errors.Is(failure, snapshot.ErrNotFound):
		return messages.SentPiece{Missing: true}
	case errors.Is(failure, audittrail.ErrDamaged):
		return messages.SentPiece{Damaged: true}
	}
	return messages.SentPiece{Error: hints.Render(failure)}
}
