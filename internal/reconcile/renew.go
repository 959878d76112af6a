package reconcile

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
)

// This file finds the running nodes that lack the directory's image or node.hcl, and plans their steps.

// stays reports whether the directory describes a node, and neither this run nor its group replaces it.
func (u *up) stays(v clusterdir.View, n clusterdir.Node) bool {
	return v.Describes(n) && !v.IsDismissed(n) && !slices.Contains(u.Options.Replace, n.Name)
}

func (u *up) withOtherImage(v clusterdir.View) []clusterdir.Node {
	return v.Select(func(n clusterdir.Node) bool {
		return u.stays(v, n) && n.RootHash() != "" && !u.Image.RunsOn(n)
	})
}

func (u *up) withOtherConfig(ctx context.Context, v clusterdir.View) ([]clusterdir.Node, error) {
	var outdated []clusterdir.Node
	for _, n := range v.Select(clusterdir.Node.Answers) {
		// A node that waits for its first certificate has no node.hcl in effect yet.
		if !u.stays(v, n) || n.Status.ConfigDigest == "" {
			continue
		}
		wanted, err := u.Provider.NodeConfig(ctx, u.Run, n)
		if err != nil {
			return nil, err
		}
		// A node takes the reload of an interrupted run back.
		isCurrent := node.Digest(wanted) == n.Status.ConfigDigest && !n.Status.IsReloading()
		if wanted != nil && !isCurrent {
			outdated = append(outdated, n)
		}
	}
	return outdated, nil
}

// renewals returns at most one action of each kind.
func (u *up) renewals(f observedState) (rollouts, reloads []Action) {
	otherImage := u.withOtherImage(f.view)
	if group := f.machines.Group; group != nil {
		outdated := slices.Concat(otherImage, f.otherConfig)
		if group.ConfigMayChange {
			outdated = f.view.Nodes
		}
		if len(outdated) == 0 || !isEstablished(f.view) {
			return nil, nil
		}
		step := clusterdir.Step{Title: "Replace each machine that has another image or node.hcl, one at a time.", NeedsImage: true,
			Do: func(ctx context.Context) error { return u.replaceMachines(ctx, group.Rollout) }}
		return []Action{{Step: step, Kind: kindRollout, Stops: clusterdir.Names(outdated)}}, nil
	}
	acceptImage := len(keys.WithRetiredImage(u.Dir, f.view)) == 0
	if len(otherImage) > 0 && acceptImage {
		step := clusterdir.Step{Title: fmt.Sprintf("Upgrade %s in place, and reboot one at a time.", clusterdir.List(otherImage)),
			NeedsImage: true, Do: u.upgrade}
		rollouts = append(rollouts, Action{Step: step, Kind: kindRollout, Stops: clusterdir.Names(otherImage)})
	}
	if len(f.otherConfig) > 0 {
		step := clusterdir.Step{Title: fmt.Sprintf("Reload the changed node.hcl on %s, one at a time.", clusterdir.List(f.otherConfig)), Do: u.reload}
		if u.finishesRestore(f) {
			step.Title = fmt.Sprintf("Give %s the directory's node.hcl, in place of the one for the restore.", clusterdir.List(f.otherConfig))
		}
		reloads = append(reloads, Action{Step: step, Kind: kindReload, Stops: clusterdir.Names(f.otherConfig)})
	}
	return rollouts, reloads
}

// cannotSpareNode reports whether the cluster is meant to be so small that each restart interrupts it, and is.
func (u *up) cannotSpareNode(v clusterdir.View) bool {
	return u.Provider.Cluster().Size < 3 && len(v.Nodes) < 3
}

// unsealThemselves reports whether all nodes do so now, and with the image of the directory.
func (u *up) unsealThemselves(v clusterdir.View) bool {
	isReady := func(n clusterdir.Node) bool { return n.Answers() && n.Status.SelfUnseal.IsReady() }
	if len(v.Select(isReady)) < len(v.Nodes) {
		return false
	}
	next, err := bake.Expected(u.Dir)
	return err == nil && next.Parameters[baseline.SelfUnseal] == "tpm"
}
