package reconcile

import "github.com/strongroom/strongroom/internal/reconcile/revision"

// storedHistory returns the entry's history. Release 0.4.0 has stored none, so it then has one revision without settings.
func (e entry) storedHistory() revision.History {
	h, err := revision.Format.Decode([]byte(e.History))
	if err != nil || e.HistoryOf != e.Revision {
		return revision.History{Current: revision.Revision{Number: e.Revision, Author: e.Author, Time: e.Time}}
	}
	return h
}

// lacksSettingsOf reports whether such a revision was made from a version.
func (e entry) lacksSettingsOf(v version, h revision.History) bool {
	return h.Latest().Settings == nil && e.identifies(v)
}

// withSettings completes that revision, so that no new one outdates the other copies of the directory.
func withSettings(h revision.History, settings revision.Settings) revision.History {
	h.Current.Settings = settings
	h.Base = h.Current.Number
	return h
}
