package main

import (
	"context"
	"log/slog"
	"maps"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

func archiveCommand() *cobra.Command {
	return workerCommand("archive", func(_ context.Context, log *slog.Logger) worker.Handlers {
		open := func() (string, []snapshot.Sink, error) { return sinksOfNode(log) }
		handlers := backupapi.Archivist{Memory: backupapi.Memory{Root: "/"}, Open: open}.Handlers()
		audit := backupapi.AuditLog{Outbox: backupapi.NodeOutbox{Client: outbox.Client{Root: "/"}}, Cluster: clusterOfNode, Open: open}
		maps.Copy(handlers, audit.Handlers())
		return handlers
	})
}

func clusterOfNode() (string, error) {
	id, err := agent.ReadIdentity(node.IdentityPath)
	return id.ClusterName, err
}

func sinksOfNode(log *slog.Logger) (cluster string, sinks []snapshot.Sink, err error) {
	id, err := agent.ReadIdentity(node.IdentityPath)
	if err != nil {
		return "", nil, err
	}
	if id.Snapshot == nil {
		return "", nil, operator.ErrNoSnapshotBlock
	}
	metadata := thisNode(log).metadata(log)
	sinks, err = snapshot.OpenSinks(id.Snapshot.Sinks, snapshotReferences(id, metadata), metadata)
	return id.ClusterName, sinks, err
}
