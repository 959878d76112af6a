package snapshot

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Newest returns the path of the newest archive with a manifest in a directory. The dates select the cluster, where a date in the future is the
// last choice. Among that cluster's archives the sequence numbers decide.
func Newest(directory string) (string, error) {
	entries, err := os.ReadDir(directory)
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
		if parts == nil || !there[e.Name()+manifestSuffix] {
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
	ctx, s := context.Background(), newShelf(File{directory}, cluster, "")
	if m, err := s.manifest(ctx, newest); err == nil {
		s.id = m.ClusterID
		v, _ := s.survey(ctx, time.Now) // After an error it is empty.
		newest = v.latest(m).Archive
	}
	return filepath.Join(directory, newest), nil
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
