package snapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Retention has the rules by which archives are kept.
type Retention struct {
	For   time.Duration // older archives are deleted
	Least int           // number of verified archives that are kept however old they are; at least 1
	Most  int           // maximum number of archives; 0: unlimited
}

// unfinished is how long an archive without a manifest may still be in the process of being written.
const unfinished = 24 * time.Hour

// expired returns what the rules do not keep, as groups of files. An archive is old only if both its date and the steady time say so.
func (r Retention) expired(v inventory, now time.Time, every time.Duration) (groups [][]string) {
	counted := v.counted()
	if len(counted) == 0 {
		return nil
	}
	steady := now.Unix() - v.jumps(now, every)
	for i, b := range counted {
		old := now.Sub(b.Taken) > r.For && steady-b.steady() > int64(r.For/time.Second)
		if i < max(r.Least, 1) || !old && (r.Most == 0 || i < r.Most) {
			continue
		}
		groups = append(groups, b.files())
	}
	for _, name := range v.unfinished {
		if seen, ok := counted[0].Unfinished[name]; ok && steady-seen > int64(unfinished/time.Second) {
			groups = append(groups, []string{name})
		}
	}
	for _, name := range slices.Concat(v.orphans, v.staleNotes) {
		groups = append(groups, []string{name})
	}
	return groups
}

// files returns the manifest last, so that the next run finds what an interrupted deletion has left.
func (b backup) files() []string {
	files := []string{b.Archive}
	if b.rehearsed {
		files = append(files, b.Archive+rehearsalSuffix)
	}
	return append(files, b.Archive+manifestSuffix)
}

// prune deletes groups of files, but never the archive that the run reports as the backup. It skips the rest of a group after an error, so an
// archive that the store does not delete stays complete. It returns the number of deleted files and all errors.
func prune(ctx context.Context, s Sink, groups [][]string, reported string) (removed int, err error) {
	var errs []error
	for _, files := range groups {
		if files[0] == reported || ctx.Err() != nil {
			continue
		}
		for _, name := range files {
			if err := s.Remove(ctx, name); err != nil {
				errs = append(errs, fmt.Errorf("cannot delete %s: %w", name, err))
				break
			}
			removed++
		}
	}
	return removed, errors.Join(append(errs, context.Cause(ctx))...)
}
