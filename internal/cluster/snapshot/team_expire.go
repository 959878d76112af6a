package snapshot

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Expiry is the retention for a folder of [Copies]. Such a folder collects from several sinks, so its manifests have no
// [History]. A backup is old there only if both this computer's clock and the date of the newest backup say so.
type Expiry struct {
	Retention
	ClusterID string
	// Family has the cluster's lineage, and those of the lost clusters that it replaces.
	Family lineage.Family
	Now    time.Time
}

// Lineages returns those whose backups and audit log may expire. If an ancestor has taken a backup since the cluster
// began, it was not lost, and the cluster may be only its copy.
func (e Expiry) Lineages(all []Manifest) []lineage.ID {
	var began time.Time
	last := map[lineage.ID]time.Time{}
	for _, m := range all {
		if m.ClusterID != e.ClusterID {
			continue
		}
		if m.Taken.After(last[m.Lineage]) {
			last[m.Lineage] = m.Taken
		}
		if m.Lineage == e.Family.Own && (began.IsZero() || m.Taken.Before(began)) {
			began = m.Taken
		}
	}
	if began.IsZero() {
		return nil
	}
	if drawn, isKnown := e.Family.Own.Began(); isKnown && drawn.Before(began) { // The first backups may have expired.
		began = drawn
	}
	outlived := func(id lineage.ID) bool { return last[id].After(began) }
	if slices.ContainsFunc(e.Family.Ancestors, outlived) {
		return []lineage.ID{e.Family.Own}
	}
	return append(slices.Clone(e.Family.Ancestors), e.Family.Own)
}

// Expired returns the names of the backups that the rules do not keep. Only a backup that isUsable counts towards
// [Retention.Least], and nothing expires before the cluster itself has such a backup.
func (e Expiry) Expired(all []Manifest, isUsable func(Manifest) bool) []string {
	lineages := e.Lineages(all)
	backups := slices.DeleteFunc(slices.Clone(all), func(m Manifest) bool {
		return m.ClusterID != e.ClusterID || !slices.Contains(lineages, m.Lineage) || inFuture(m.Taken, e.Now)
	})
	slices.SortFunc(backups, func(a, b Manifest) int { return cmp.Or(b.Taken.Compare(a.Taken), cmp.Compare(b.Archive, a.Archive)) })
	backups = slices.CompactFunc(backups, func(a, b Manifest) bool { return a.Archive == b.Archive })

	var expired []string
	var newest time.Time // of the cluster's own usable backups
	kept := 0
	for _, m := range backups {
		isOld := e.Now.Sub(m.Taken) > e.For && newest.Sub(m.Taken) > e.For
		isSurplus := e.Most > 0 && kept >= e.Most
		switch {
		case newest.IsZero():
			if m.Lineage == e.Family.Own && isUsable(m) {
				newest = m.Taken
				kept++
			}
		case kept < e.Least:
			if isUsable(m) {
				kept++
			}
		case isOld || isSurplus:
			expired = append(expired, m.Archive)
		default:
			kept++
		}
	}
	return expired
}

// Manifests returns the valid manifests in the directory, also those that an interrupted deletion has left.
func (f File) Manifests(ctx context.Context) ([]Manifest, error) {
	listing := listOnly(ctx, f, func(Listed, Contents) bool { return true })
	if listing.Error != "" {
		return nil, errors.New(listing.Error)
	}
	var all []Manifest
	for _, a := range listing.Archives {
		if a.Manifest != nil {
			all = append(all, *a.Manifest)
		}
	}
	return all, nil
}

// Expire deletes the backups that the rules do not keep, and returns their number. It first reads those that must stay.
func (f File) Expire(ctx context.Context, e Expiry) (removed int, _ error) {
	all, err := f.Manifests(ctx)
	if err != nil {
		return 0, err
	}
	if mayExpire := e.Expired(all, func(Manifest) bool { return true }); len(mayExpire) == 0 {
		return 0, nil
	}
	objects, err := f.List(ctx)
	if err != nil {
		return 0, err
	}
	there := ContentsOf(objects)
	for _, archive := range e.Expired(all, func(m Manifest) bool { return f.isRestorable(ctx, m) }) {
		there.Forget(ctx, f, archive)
		files := backup{Manifest: Manifest{Archive: archive}, rehearsed: there.has(archive + rehearsalSuffix)}.files()
		if _, err := prune(ctx, f, [][]string{files}, ""); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, nil
}

// isRestorable reports whether an archive is intact, and has failed no restore test.
func (f File) isRestorable(ctx context.Context, m Manifest) bool {
	content, _ := get(ctx, f, m.Archive+rehearsalSuffix) // Most backups have none.
	test, err := ParseRehearsal(content, m.Archive)
	hasFailed := err == nil && test.Error != ""
	return !hasFailed && f.Has(m.Archive)
}
