package clusterdir

import "github.com/strongroom/strongroom/internal/node/lineage"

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

// FamilyIn is [Record.Family], but takes the cluster's lineage from the nodes that serve.
func (r Record) FamilyIn(v View) *lineage.Family {
	reporting := v.Select(func(n Node) bool { return n.Serves() && n.Status.Backups != nil })
	if len(reporting) == 0 {
		return r.Family()
	}
	asked := reporting[0]
	for _, n := range reporting {
		if n.IsActive() {
			asked = n
		}
	}
	return r.Family().Serving(asked.Status.Backups.Lineage)
}
