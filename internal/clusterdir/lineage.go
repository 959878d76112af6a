package clusterdir

import (
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Family returns the lineages of the cluster that the record describes. It is nil if it describes none.
func (r Record) Family() *lineage.Family {
	if r.ClusterID == "" && r.Lineage == lineage.Unnamed {
		return nil
	}
	return &lineage.Family{Own: r.Lineage, Ancestors: r.Ancestors}
}

// SetFamily is the inverse of [Record.Family].
func (r *Record) SetFamily(f *lineage.Family) {
	if f != nil {
		r.Lineage = f.Own
		r.Ancestors = f.Ancestors
	}
}

// FamilyIn is [Record.Family], but takes the cluster's lineage from the nodes.
func (r Record) FamilyIn(v View) *lineage.Family {
	if id, isKnown := v.Lineage(); isKnown {
		return r.Family().Serving(id)
	}
	return r.Family()
}

// Lineage asks the active node, or else the other members if they agree. A node without data has only drawn one.
func (v View) Lineage() (_ lineage.ID, isKnown bool) {
	var named []lineage.ID
	for _, n := range v.Select(func(n Node) bool { return n.Answers() && n.Status.Backups != nil }) {
		switch {
		case n.IsActive():
			return n.Status.Backups.Lineage, true
		case n.Is(operator.ServerStandby), n.Is(operator.ServerLeaderless), n.Is(operator.ServerSealed), n.IsSealedOnPurpose():
			named = append(named, n.Status.Backups.Lineage)
		}
	}
	if len(slices.Compact(named)) != 1 {
		return lineage.Unnamed, false
	}
	return named[0], true
}
