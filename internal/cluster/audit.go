package cluster

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// StoredAuditDevices asks the cluster for its audit devices. It needs the agent's token.
func (j *Joiner) StoredAuditDevices(ctx context.Context) (auditdevice.Table, error) {
	if err := j.token(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return auditdevice.Read(ctx, failover.ReaderOf(j.server, j.Session.Reveal()))
}

// withoutRemovedDevices compares the node again with the audit devices of the active node itself. Before OpenBao 2.6, a
// standby that answers reads still lists the removed ones. They are in the storage, so a fatal obstacle stands.
func (j *Joiner) withoutRemovedDevices(ctx context.Context, needs failover.Needs, own failover.Node,
	found []failover.Obstacle) []failover.Obstacle {
	concernsAudit := slices.ContainsFunc(found, func(o failover.Obstacle) bool { return o.Kind == failover.Audit })
	isFatal := slices.ContainsFunc(found, func(o failover.Obstacle) bool { return o.Fatal })
	if len(own.Declared) == 0 || !concernsAudit || isFatal {
		return found
	}
	clusterID := j.LocalState(ctx).ClusterID
	for _, active := range j.actives(ctx, nil) {
		if active.state.clusterID != clusterID {
			continue
		}
		if devices, err := j.through(active).StoredAuditDevices(ctx); err == nil {
			return needs.WithAuditDevices(devices).Obstacles(ctx, own)
		}
	}
	return found
}
