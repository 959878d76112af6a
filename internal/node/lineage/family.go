package lineage

import "slices"

// Family is a cluster's lineage, and those from which restores have led to it. A nil Family stands for a cluster of which
// nothing is known, so any lineage may be its own.
type Family struct {
	Own       ID
	Ancestors []ID // the latest last
}

// Of returns the family of a cluster whose ancestors are not known.
func Of(own ID) *Family { return &Family{Own: own} }

// Contains reports whether a lineage is known to be the cluster's own, or an ancestor's.
func (f *Family) Contains(id ID) bool {
	return f != nil && (id == f.Own || slices.Contains(f.Ancestors, id))
}

// Excludes reports whether a lineage is another cluster's. One that is older than all known ones may be an ancestor's.
func (f *Family) Excludes(id ID) bool {
	if f == nil || f.Contains(id) {
		return false
	}
	return id > slices.Min(append([]ID{f.Own}, f.Ancestors...))
}

// Choose returns the lineage from whose backups the cluster would be restored. That is its own. Until that has a backup,
// it is the latest ancestor that has one.
func (f *Family) Choose(withBackups []ID) (ID, bool) {
	for _, id := range slices.Backward(append(slices.Clone(f.Ancestors), f.Own)) {
		if slices.Contains(withBackups, id) {
			return id, true
		}
	}
	earlier := slices.DeleteFunc(slices.Clone(withBackups), f.Excludes)
	if len(earlier) == 0 {
		return Unnamed, false
	}
	return slices.Max(earlier), true
}

// Serving returns the family after the cluster was seen to serve with a lineage. If that is an ancestor's, then the
// later ones were only copies.
func (f *Family) Serving(id ID) *Family {
	if f == nil {
		return Of(id)
	}
	known := f.lineages()
	if i := slices.Index(known, id); i >= 0 {
		known = known[:i]
	}
	return &Family{Own: id, Ancestors: known}
}

// Restoring returns the family after a restore has begun with a backup of a lineage.
func (f *Family) Restoring(from ID) *Family {
	known := f.lineages()
	if !slices.Contains(known, from) {
		known = append(known, from)
	}
	return &Family{Own: Pending, Ancestors: known}
}

// lineages returns a new list, the latest last.
func (f *Family) lineages() []ID {
	switch {
	case f == nil:
		return nil
	case f.Own == Pending:
		return slices.Clone(f.Ancestors)
	}
	return append(slices.Clone(f.Ancestors), f.Own)
}
