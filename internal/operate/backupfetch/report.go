package backupfetch

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Report tells the nodes of the newest copy in a directory, and of the latest rehearsal there. Each node remembers both, so
// that any of them may be lost. They take turns, because they may write the same object.
func Report(ctx context.Context, nodes []*nodeclient.Node, directory string, newest snapshot.Manifest) error {
	rehearsal := latestRehearsal(ctx, directory, newest)
	var errs []error
	for _, n := range nodes {
		if err := reportTo(ctx, n, newest, rehearsal); err != nil {
			errs = append(errs, fmt.Errorf("report to %s: %w", n.Address, err))
		}
	}
	return errors.Join(errs...)
}

// reportTo leaves the rehearsal out for a fetcher, who cannot have run it.
func reportTo(ctx context.Context, n *nodeclient.Node, newest snapshot.Manifest, rehearsal *snapshot.Rehearsal) error {
	hello, err := n.Hello(ctx)
	if err != nil {
		return err
	}
	news := messages.RecordParameters{ClusterID: newest.ClusterID, Fetched: newest.Taken}
	if hello.Client.Role.Includes(operator.Admin) {
		news.Rehearsal = rehearsal
	}
	_, err = nodeclient.Call[struct{}](ctx, n, operator.Record, news, nodeclient.Options{Expect: hello.Node})
	return err
}

// latestRehearsal returns nil if the directory has none for the cluster of a manifest.
func latestRehearsal(ctx context.Context, directory string, of snapshot.Manifest) *snapshot.Rehearsal {
	var latest snapshot.Rehearsal
	for _, a := range snapshot.ListDirectory(ctx, directory).Archives {
		if a.Rehearsal == nil || !isOfSameCluster(*a.Manifest, of) {
			continue
		}
		// The rehearsal of a damaged copy says nothing about the archive.
		if a.Rehearsal.SHA256 == a.Manifest.Encrypted.SHA256 && snapshot.Supersedes(a.Rehearsal.At, latest.At) {
			latest = *a.Rehearsal
		}
	}
	if latest.At.IsZero() {
		return nil
	}
	return &latest
}

func isOfSameCluster(a, b snapshot.Manifest) bool {
	return a.ClusterName == b.ClusterName && a.ClusterID == b.ClusterID && a.Lineage == b.Lineage
}
