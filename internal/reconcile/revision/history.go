package revision

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// History is what a cluster knows about the versions of its directory. Its methods return changed copies.
type History struct {
	// Current is the latest version that has taken effect, perhaps only on some nodes.
	Current Revision `json:"current"`
	// Finished are the last settings that all nodes had. They may be unknown.
	Finished Settings `json:"finished,omitempty"`
	// Attempt is a later version that a run has begun to apply, and that is not known to have taken effect.
	Attempt *Attempt `json:"attempt,omitempty"`
	// Changed contains the revision that last added or removed a setting, by its id. Base counts for all other settings.
	Changed map[string]int `json:"changed,omitempty"`
	Base    int            `json:"base"`
}

// Revision is a version of a directory that somebody has applied. Its settings and its origin may be unknown.
type Revision struct {
	Number   int       `json:"number"`
	Author   string    `json:"author,omitempty"`
	Time     time.Time `json:"time,omitzero"`
	Origin   Origin    `json:"origin,omitzero"`
	Settings Settings  `json:"settings,omitempty"`
}

// Attempt is a revision with what the nodes reported before it.
type Attempt struct {
	Revision
	Before []string `json:"before,omitempty"`
}

// Format is the format of a history in the cluster.
var Format = stored.Format[History]{Schema: "strongroom.up-history/v1", Identity: []string{"number"}}

// Latest returns the attempt, or else the current revision.
func (h History) Latest() Revision {
	if h.Attempt != nil {
		return h.Attempt.Revision
	}
	return h.Current
}

// IsFinished reports whether all nodes were seen with the latest revision.
func (h History) IsFinished() bool { return h.Attempt == nil && h.Current.Settings.Equal(h.Finished) }

// Begin notes an attempt in place of an earlier one.
func (h History) Begin(next Revision, v clusterdir.View) History {
	h.Attempt = &Attempt{Revision: next, Before: effects(v)}
	return h
}

// Resolve confirms the attempt of a run that has ended early, if the nodes show an effect.
func (h History) Resolve(v clusterdir.View) History {
	isNew := func(effect string) bool { return !slices.Contains(h.Attempt.Before, effect) }
	if h.Attempt != nil && slices.ContainsFunc(effects(v), isNew) {
		return h.Confirm()
	}
	return h
}

// effects leaves out a node.hcl on trial, because the node takes it back unless a run confirms it.
func effects(v clusterdir.View) []string {
	var all []string
	for _, n := range v.Select(clusterdir.Node.Answers) {
		all = append(all, n.RootHash())
		if !n.Status.IsReloading() {
			all = append(all, n.Status.ConfigDigest)
		}
	}
	if members := v.Members(); members != nil {
		all = append(all, strconv.Itoa(len(members))+" members")
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(effect string) bool { return effect == "" })
}

// Confirm notes that the attempt has taken effect.
func (h History) Confirm() History {
	if h.Attempt == nil {
		return h
	}
	h = h.advance(h.Attempt.Revision)
	h.Attempt = nil
	return h
}

// ConfirmKeys notes that only the attempt's people and keys have taken effect.
func (h History) ConfirmKeys() History {
	if h.Attempt == nil || h.Current.Settings == nil {
		return h.Confirm()
	}
	partial := h.Attempt.Revision
	partial.Settings = maps.Clone(h.Current.Settings)
	partial.Settings[keysPlace] = h.Attempt.Settings[keysPlace]
	switch {
	case partial.Settings.Equal(h.Attempt.Settings):
		return h.Confirm()
	case partial.Settings.Equal(h.Current.Settings):
		return h
	}
	return h.advance(partial)
}

// Finish notes that all nodes have the latest revision.
func (h History) Finish() History {
	h = h.Confirm()
	h.Finished = h.Current.Settings
	return h
}

func (h History) advance(next Revision) History {
	changed := map[string]int{}
	maps.Copy(changed, h.Changed)
	if h.Current.Settings == nil {
		h.Base = next.Number
	} else {
		for s := range next.Settings.Since(h.Current.Settings) {
			changed[s.id()] = next.Number
		}
	}
	h.Changed = changed
	h.Current = next
	return h
}

// Undone returns the changes by which some settings would take back the work of the revisions after seen. The current
// settings must be known.
func (h History) Undone(settings Settings, seen int) Changes {
	changes := settings.Since(h.Current.Settings)
	maps.DeleteFunc(changes, func(s setting, _ bool) bool { return max(h.Changed[s.id()], h.Base) <= seen })
	return changes
}

// RevertsKeys reports whether one of the changes takes back a change of people or keys.
func (h History) RevertsKeys(changes Changes) bool {
	for s := range changes {
		if s.isKey() && h.Changed[s.id()] > 0 {
			return true
		}
	}
	return false
}
