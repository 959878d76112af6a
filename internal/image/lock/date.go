package lock

import (
	"strings"
	"time"
)

// Date returns the time up to which the packages contain the distribution's fixes: that of the archive with security
// updates, or else of the newest archive.
func (f File) Date() (date time.Time) {
	for _, a := range f.Archives {
		if strings.HasSuffix(a.Suite, securitySuffix) {
			return a.Updated
		}
		if a.Updated.After(date) {
			date = a.Updated
		}
	}
	if date.IsZero() {
		return f.snapshotTime()
	}
	return date
}
