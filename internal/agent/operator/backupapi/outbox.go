package backupapi

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// NodeOutbox is the [Outbox] of a node.
type NodeOutbox struct {
	Client outbox.Client
}

// Seal implements [Outbox].
func (o NodeOutbox) Seal(ctx context.Context) (operator.AuditStatus, error) {
	if err := o.checkAnswers(ctx); err != nil {
		return operator.AuditStatus{}, err
	}
	s, err := o.Client.Seal(ctx)
	return auditStatusOf(s), err
}

// checkAnswers keeps a service that cannot start, as on a locked partition, from holding a client for as long as the
// sealing of a large log may take.
func (o NodeOutbox) checkAnswers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := o.Client.Status(ctx)
	return err
}

// Flush implements [Outbox].
func (o NodeOutbox) Flush(ctx context.Context) (operator.AuditStatus, error) {
	s, err := o.Client.Flush(ctx)
	return auditStatusOf(s), err
}

// NoteFetched implements [Outbox].
func (o NodeOutbox) NoteFetched(ctx context.Context, through map[string]uint64) (operator.AuditStatus, error) {
	s, err := o.Client.NoteFetched(ctx, through)
	return auditStatusOf(s), err
}

// Sink implements [Outbox].
func (o NodeOutbox) Sink() snapshot.Sink { return o.Client.Sink() }

// ReadAuditStatus returns what the outbox below root has last published, or nil if the node has no pieces to hand out.
// An outbox that has published nothing is stale, so that no client takes its node for one without entries.
func ReadAuditStatus(root string, hasSnapshotBlock bool) (*operator.AuditStatus, error) {
	published, err := outbox.ReadStatus(root)
	var status operator.AuditStatus
	if published != nil {
		status = auditStatusOf(*published)
	}
	status.Sealing = status.Sealing || hasSnapshotBlock
	if !status.Sealing && len(status.Heads) == 0 {
		return nil, err
	}
	return &status, err
}

func auditStatusOf(s outbox.Status) operator.AuditStatus {
	status := operator.AuditStatus{At: s.At, Sealing: s.Sealing, Heads: s.Heads, OnlyHereSince: s.OnlyHereSince, LostAt: s.LostAt, Error: s.Error}
	for _, store := range s.Stores {
		status.Stores = append(status.Stores, operator.AuditStore{Name: store.Name, Waiting: store.Waiting, WaitingSince: store.WaitingSince,
			Error: hints.Text(store.Error, store.Hint)})
	}
	return status
}
