package snapshot

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Newest is [NewestOf] for a cluster of which nothing is known.
func Newest(directory string) (string, error) { return NewestOf(directory, nil) }

// NewestOf returns the path of the newest archive with a manifest in a directory, among those of the lineage that a family
// chooses. The dates select the cluster, where a date in the future is the last choice. Among that cluster's archives the
// sequence numbers decide.
func NewestOf(directory string, family *lineage.Family) (string, error) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return "", err
	}
	others, err := ofOtherLineages(directory, family)
	if err != nil {
		return "", err
	}
	there := map[string]bool{}
	for _, e := range entries {
		there[e.Name()] = true
	}
	var newest, cluster, at string
	limit := time.Now().Add(maxSkew).UTC().Format(stampForm)
	for _, e := range entries {
		parts := nameForm().FindStringSubmatch(e.Name())
		if parts == nil || !there[e.Name()+manifestSuffix] || others[e.Name()] {
			continue
		}
		if future := parts[2] > limit; at == "" || at > limit && !future || parts[2] > at && future == (at > limit) {
			newest, cluster, at = e.Name(), parts[1], parts[2]
		}
	}
	if newest == "" {
		return "", hints.With(fmt.Errorf("%s: no backup with a manifest", directory), "backups are named CLUSTER.TIME.DIGITS.snap.age, with the manifest in the same name with .json appended")
	}
	// An invalid manifest or a damaged archive is not skipped: the caller's check has to report it.
	ctx, s := context.Background(), newShelf(File{Directory: directory}, cluster, "")
	if m, err := s.manifest(ctx, newest); err == nil {
		s.id = m.ClusterID
		s.lineage = m.Lineage
		v, _ := s.survey(ctx, time.Now) // After an error it is empty.
		newest = v.latest(m).Archive
	}
	return filepath.Join(directory, newest), nil
}

// ofOtherLineages returns the archives in a directory that a family does not choose. It fails if it chooses none.
func ofOtherLineages(directory string, family *lineage.Family) (map[string]bool, error) {
	if family == nil {
		return nil, nil
	}
	archives := slices.DeleteFunc(List(context.Background(), File{Directory: directory}).Archives, func(a Listed) bool { return a.Manifest == nil })
	var present []lineage.ID
	for _, a := range archives {
		present = append(present, a.Manifest.Lineage)
	}
	chosen, found := family.Choose(present)
	if !found && len(archives) > 0 {
		return nil, hints.With(fmt.Errorf("%s contains only backups of another lineage, such as a copy for tests", directory),
			"pull the directory, or fetch the cluster's own backups; to use one of these, name its file, such as "+filepath.Join(directory, archives[0].Name))
	}
	others := map[string]bool{}
	for _, a := range archives {
		others[a.Name] = a.Manifest.Lineage != chosen
	}
	return others, nil
}

// latest corrects the choice of an archive by its date. Fetched copies have no sequence numbers, so the Raft index orders
// those of one second.
func (v inventory) latest(m Manifest) Manifest {
	if m.Sequence > 0 && len(v.own) > 0 && v.own[0].Sequence > m.Sequence {
		return v.own[0].Manifest
	}
	for _, b := range v.own {
		if m.Sequence == 0 && b.Taken.Equal(m.Taken) && b.Content.Index > m.Content.Index {
			m = b.Manifest
		}
	}
	return m
}
