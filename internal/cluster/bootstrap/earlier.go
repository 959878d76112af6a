package bootstrap

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

// checkEarlier checks that nothing shows that a cluster of this name has existed. That no member responds as one proves little: the join block
// may name only this node, and all members may be lost. A second cluster would take the clients of the first one, without its data.
func (r *run) checkEarlier(ctx context.Context) error {
	if !r.Identity.IsFounder() && r.config.Lock == "" && r.LockStore == nil {
		return nil // this node initialises nothing anyway
	}
	var evidence, ids []string
	found := func(id, what string) {
		if id = cmp.Or(id, node.UnknownCluster); !slices.Contains(r.config.Replaces, id) {
			evidence, ids = append(evidence, fmt.Sprintf("%s (cluster id %q)", what, id)), append(ids, id)
		}
	}
	if r.StateDir != "" {
		id, was, err := cluster.FormerMember(r.StateDir, r.Identity.NodeID)
		if err != nil {
			return fmt.Errorf("cannot tell whether this node was a member of a cluster: %w", err)
		}
		if was {
			found(id, "this node was a member, and its server's data is gone")
		}
	}
	// The join of this node is locked meanwhile, so a sink must not hang.
	ctx, cancel := context.WithTimeout(ctx, r.Limits.API)
	defer cancel()
	for _, sink := range r.Backups {
		clusters, err := snapshot.Clusters(ctx, sink, r.Identity.ClusterName)
		if err != nil {
			return hints.With(fmt.Errorf("cannot tell whether %s contains backups of an existing cluster: %w", sink.Name(), err),
				"the bootstrap waits until it can list and read every sink of the snapshot block: check firewall.egress and the permissions (see imagebuild help backup-permissions)")
		}
		for _, id := range slices.Sorted(maps.Keys(clusters)) {
			found(id, fmt.Sprintf("%s contains %d of its backups", sink.Name(), clusters[id]))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("a cluster named %s exists or has existed, so this node does not initialise another: %s", r.Identity.ClusterName, strings.Join(evidence, "; ")),
		"if that cluster runs, name its members in the join block of a new node; if it is lost, restore it (see imagebuild help restore-by-hand); "+
			"to start an empty cluster in its place, "+r.addReplaces(ids))
}

// addReplaces is the instruction after which the traces of some clusters no longer prevent a new one.
func (r *run) addReplaces(ids []string) string {
	ids = slices.Compact(slices.Sorted(slices.Values(slices.Concat(ids, r.config.Replaces))))
	for i, id := range ids {
		ids[i] = fmt.Sprintf("%q", id)
	}
	return "add replaces = [" + strings.Join(ids, ", ") + "] to the bootstrap block"
}

// startAgain is the remedy for a bootstrap that cannot go on while its cluster is still empty. clusterID may be empty.
// The node that a reset leaves must pass [run.checkEarlier], and must get the lock under its new id.
func (r *run) startAgain(clusterID string) string {
	ids := []string{node.UnknownCluster} // what a reset records while the server is sealed or down
	if clusterID != "" {
		ids = append(ids, clusterID)
	}
	if r.StateDir != "" {
		if marked, _, _ := cluster.FormerMember(r.StateDir, r.Identity.NodeID); marked != "" {
			ids = append(ids, marked)
		}
	}
	steps := []string{r.addReplaces(ids)}
	switch {
	case r.config.Lock != "":
		steps = append(steps, "delete the lock "+filepath.Join(r.config.Lock, lockName))
	case r.LockStore != nil:
		steps = append(steps, "delete the lock "+r.LockStore.Name()+lockName)
	}
	steps = append(steps, "and then run imagebuild node reset --abandon for this node")
	return strings.Join(steps, ", ") + "; with a shell, you can replace the reset: stop the server, wipe its storage and " +
		node.BootstrapDirectory + ", and restart the machine; if other nodes have joined, see imagebuild help bootstrap-failed"
}
