package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
)

// This file plans the steps for the running nodes that lack the directory's image or node.hcl.

// renewals returns at most one action of each kind.
func (p *planner) renewals() (rollouts, reloads []Action) {
	otherImage := p.due.OtherImage
	if group := p.machines.Group; group != nil {
		outdated := slices.Concat(otherImage, p.due.OtherConfig)
		if group.ConfigMayChange {
			outdated = p.view.Nodes
		}
		if len(outdated) == 0 || !p.view.IsEstablished() {
			return nil, nil
		}
		step := clusterdir.Step{Title: "Replace each machine that has another image or node.hcl, one at a time.", NeedsImage: true,
			Do: func(ctx context.Context) error { return p.steps.replaceMachines(ctx, group.Rollout) }}
		return []Action{{Step: step, Kind: kindRollout, Stops: clusterdir.Names(outdated)}}, nil
	}
	if len(otherImage) > 0 {
		step := clusterdir.Step{Title: fmt.Sprintf("Upgrade %s in place, and reboot one at a time.", clusterdir.List(otherImage)),
			NeedsImage: true, Do: p.steps.upgrade}
		rollouts = append(rollouts, Action{Step: step, Kind: kindRollout, Stops: clusterdir.Names(otherImage)})
	}
	if len(p.due.OtherConfig) > 0 {
		step := clusterdir.Step{Title: fmt.Sprintf("Reload the changed node.hcl on %s, one at a time.", clusterdir.List(p.due.OtherConfig)), Do: p.steps.reload}
		if p.finishesRestore() {
			step.Title = fmt.Sprintf("Give %s the directory's node.hcl, in place of the one for the restore.", clusterdir.List(p.due.OtherConfig))
		}
		if credentials, _ := p.due.Unsent(); len(credentials) > 0 {
			step.Title += " Send " + strings.Join(credentials, ", ") + " with it."
			step.Check = p.checkCredentials
		}
		reloads = append(reloads, Action{Step: step, Kind: kindReload, Stops: clusterdir.Names(p.due.OtherConfig)})
	}
	return rollouts, reloads
}

// cannotSpareNode reports whether the cluster is meant to be so small that each restart interrupts it, and is.
func (u *up) cannotSpareNode(v clusterdir.View) bool {
	return u.Provider.Cluster().Size < 3 && len(v.Nodes) < 3
}

// unsealThemselves reports whether all nodes do so now, and with the image of the directory.
func (p *planner) unsealThemselves(v clusterdir.View) bool {
	isReady := func(n clusterdir.Node) bool { return n.Answers() && n.Status.SelfUnseal.IsReady() }
	if len(v.Select(isReady)) < len(v.Nodes) {
		return false
	}
	next, err := bake.Expected(p.Dir)
	return err == nil && next.Parameters[baseline.SelfUnseal] == "tpm"
}
