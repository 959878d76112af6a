package main

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// recoveriesInBuckets returns the copies of the record of recoveries beside this node's backups.
func recoveriesInBuckets(log *slog.Logger) snapshot.Recoveries {
	cluster, sinks, err := sinksOfNode(log)
	if err != nil && !errors.Is(err, operator.ErrNoSnapshotBlock) {
		log.Warn("cannot open the buckets with the record of recoveries", "error", err)
	}
	return snapshot.Recoveries{Cluster: cluster, Lineage: ownLineage(), Sinks: sinks}
}

// publishRecoveries repeats what the start of the server has tried, because a bucket may have been unreachable then.
func publishRecoveries(ctx context.Context, log *slog.Logger) error {
	record, err := leftout.Read(leftout.Path)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return recoveriesInBuckets(log).Publish(ctx, record)
}
