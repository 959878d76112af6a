package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// checkFresh returns an error if the directory would undo a change that this copy has never seen. A change that no node
// has kept does not count, and neither does one that the user has reverted. wasRevert is an earlier result of the run.
func (o observation) checkFresh(ctx context.Context, r *clusterdir.Run, wasRevert bool) (isRevert bool, _ error) {
	if o.lock == nil || r.Options.AllowOutdated || wasRevert {
		return wasRevert, nil
	}
	h := o.history()
	continuesLatest := h.Attempt == nil && o.lock.identifies(o.version)
	if o.record.Revision >= h.Current.Number || continuesLatest {
		return false, nil
	}
	if h.Current.Settings == nil {
		return false, outdatedError(r, h.Current, o.record, nil)
	}
	undone := h.Undone(o.Settings, o.record.Revision)
	if len(undone) == 0 {
		return false, nil
	}
	// A revert of keys also reverts the record of who has got them, so it is never taken for intended.
	isIntended := !h.RevertsKeys(undone) && h.Current.Origin.Precedes(ctx, r.Dir)
	if !isIntended {
		return false, outdatedError(r, h.Current, o.record, undone)
	}
	return true, nil
}

// checkStillFresh is [observation.checkFresh] with the present record and lock.
func (u *up) checkStillFresh(ctx context.Context, mine version) error {
	record, err := u.Dir.Record()
	if err != nil {
		return err
	}
	now := observation{version: mine, view: u.unsealer.lastView(), record: record, lock: u.readLock()}
	u.reverts, err = now.checkFresh(ctx, u.Run, u.reverts)
	return err
}

func outdatedError(r *clusterdir.Run, missed revision.Revision, record clusterdir.Record, undone revision.Changes) error {
	effect := ""
	if len(undone) > 0 {
		effect = "\nit would take these settings back:\n" + strings.TrimSuffix(undone.String(), "\n")
	}
	problem := fmt.Errorf("this copy of %s is outdated: %s has applied revision %d at %s, and the copy knows revision %d%s",
		r.Dir, missed.Author, missed.Number, missed.Time.Local().Format(time.DateTime), record.Revision, effect)
	return hints.With(problem, "pull that version; if it is lost or you mean to undo it, run "+r.RepeatWith("--allow-outdated"))
}

const keysDigestPrefix = "keys:"

func isKeysDigest(digest string) bool { return strings.HasPrefix(digest, keysDigestPrefix) }

// identifies reports whether the entry's revision was made from a version.
func (e entry) identifies(v version) bool {
	statesKeys := slices.ContainsFunc(e.Digests, isKeysDigest)
	hasSameKeys := slices.Contains(e.Digests, keysDigestPrefix+v.Settings.KeysDigest())
	return slices.Contains(e.Digests, v.digest) && (hasSameKeys || !statesKeys)
}

// digestsFor returns the digests of an entry for a version. planned is its digest before the bake.
func (e entry) digestsFor(v version, planned string) []string {
	digests := []string{v.digest}
	wasEdited := !slices.Contains(e.Digests, planned)
	switch {
	case slices.Contains(e.Digests, v.digest):
		digests = slices.DeleteFunc(slices.Clone(e.Digests), isKeysDigest)
	case wasEdited && planned != v.digest:
		digests = append(digests, planned)
	}
	return append(digests, keysDigestPrefix+v.Settings.KeysDigest())
}
