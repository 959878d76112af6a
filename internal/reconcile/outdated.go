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

// checkFresh returns an error if a version would undo a change that this copy has never seen. A change that no node has
// kept does not count.
func (u *up) checkFresh(ctx context.Context, record clusterdir.Record, mine version) error {
	if u.lease == nil || u.Options.AllowOutdated {
		return nil
	}
	h := u.history()
	continuesLatest := h.Attempt == nil && u.lease.get().identifies(mine)
	if record.Revision >= h.Current.Number || continuesLatest {
		return nil
	}
	if h.Current.Settings == nil {
		return u.outdatedError(h.Current, record, nil)
	}
	undone := h.Undone(mine.Settings, record.Revision)
	if len(undone) == 0 {
		return nil
	}
	// A revert of keys also reverts the record of who has got them, so it is never taken for intended.
	isIntended := !h.RevertsKeys(undone) && h.Current.Origin.Precedes(ctx, u.Dir)
	if !isIntended {
		return u.outdatedError(h.Current, record, undone)
	}
	u.Options.AllowOutdated = true // The bake would refuse to return to an earlier template.
	return nil
}

func (u *up) outdatedError(missed revision.Revision, record clusterdir.Record, undone revision.Changes) error {
	effect := ""
	if len(undone) > 0 {
		effect = "\nit would take these settings back:\n" + strings.TrimSuffix(undone.String(), "\n")
	}
	problem := fmt.Errorf("this copy of %s is outdated: %s has applied revision %d at %s, and the copy knows revision %d%s",
		u.Dir, missed.Author, missed.Number, missed.Time.Local().Format(time.DateTime), record.Revision, effect)
	return hints.With(problem, "pull that version; if it is lost or you mean to undo it, run "+u.RepeatWith("--allow-outdated"))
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
