package reconcile

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
)

// commitWarning is empty for a copy.
func commitWarning(dir clusterdir.Directory) []string {
	if dir.IsCopy() {
		return nil
	}
	return []string{"Commit the directory afterwards, because everybody else needs it to reach the nodes."}
}

// warnings returns what the admin should know before agreeing to the actions.
func (p *planner) warnings(all []Action) []string {
	warnings := slices.Clone(p.machines.Warnings)
	switch {
	case p.mode == replacingKeys:
		return append([]string{"up asks again before it applies the new keys to node.hcl and the image, and before any other change."}, commitWarning(p.Dir)...)
	case p.mode == relocating:
		warnings = append(warnings, p.relocationWarnings()...)
	case p.mode == restoring:
		warnings = append(warnings, "When the restored node serves, up asks again before it starts the other machines.")
		if p.Dir.IsCopy() {
			warnings = append(warnings, p.Dir.CopyTask().Text)
		}
	case p.mode == reviving && p.isDown():
		warnings = append(warnings, "No node serves. If the directory has changes, up asks again when the cluster is back.")
	case p.mode == changing && p.startsNothing():
		warnings = append(warnings, p.unsettled...)
	}
	if p.established {
		warnings = append(warnings, p.lossWarnings(all)...)
	}
	warnings = append(warnings, auditWarnings(p.record, p.view, p.losing(all))...)
	if slices.ContainsFunc(all, func(a Action) bool { return len(a.Stops) > 0 }) {
		warnings = append(warnings, restartWarnings(p.Run, p.unsealThemselves(p.view))...)
	}
	return warnings
}

// lossWarnings says what the actions may destroy although the guard finds no reason to refuse.
func (p *planner) lossWarnings(all []Action) []string {
	var warnings []string
	leavesOneCopy := false
	unreachable := p.unreachableMembers(all)
	for _, a := range all {
		if !a.isDestructive() {
			continue
		}
		d := a.Destroys
		n := p.view.NodeAt(d.Address)
		if p.view.IsLeftOut(n) {
			warnings = append(warnings, "The cluster has gone on without "+d.Name+". "+clusterdir.LeftOutWrites)
		}
		if n.Node != nil && !n.Answers() {
			warnings = append(warnings, d.Name+" cannot be asked whether it keeps KEY SHARES that nobody has fetched. "+
				"If a holder lacks their share, start the machine first, or rekey afterwards.")
		}
		if n.Serves() && len(unreachable) > 0 {
			warnings = append(warnings, fmt.Sprintf("The removal of %s is refused if the cluster cannot reach %s either. Repair or replace that first.",
				d.Name, clusterdir.List(unreachable)))
		}
		if membersToKeep(p.Provider.Cluster(), d.Reason) == 1 && (n.Serves() || d.Reason == platform.Shrink) {
			leavesOneCopy = true
		}
	}
	if leavesOneCopy {
		warnings = append(warnings, removal.OneCopyWarning)
	}
	return warnings
}

// unreachableMembers leaves out those that the actions destroy.
func (p *planner) unreachableMembers(all []Action) []clusterdir.Node {
	return p.view.Select(func(n clusterdir.Node) bool {
		isMember := slices.ContainsFunc(p.view.Members(), func(m operator.Member) bool { return m.Host == n.Host() })
		isDestroyed := slices.ContainsFunc(all, func(a Action) bool { return a.isDestructive() && a.Destroys.Address == n.Host() })
		return isMember && !isDestroyed && !n.Answers()
	})
}

func restartWarnings(r *clusterdir.Run, unsealThemselves bool) []string {
	var warnings []string
	cluster := r.Provider.Cluster()
	if cluster.NeedsHolders && !unsealThemselves {
		warnings = append(warnings, "A server that restarts is sealed. Unless your share is enough, have other key holders run this first: "+
			r.Dir.Command("unseal", "--wait"))
	}
	if cluster.Size < 3 {
		warnings = append(warnings, "A cluster of fewer than three nodes does not serve while a server restarts.")
	}
	return warnings
}
