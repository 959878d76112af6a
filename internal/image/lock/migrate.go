package lock

import (
	"slices"
	"strings"
	"time"
)

// A lock of release 0.1.0 lists no archives. They cannot be filled in, because its digest is a part of its image.

// snapshotTime stands in for the date of the archives.
func (f File) snapshotTime() time.Time {
	date, _ := time.Parse(snapshotLayout, f.Snapshot) // Parse has checked it
	return date
}

// hasSecurityPackage stands in for the archive with security updates.
func (f File) hasSecurityPackage() bool {
	return slices.ContainsFunc(f.Packages, func(p Package) bool { return strings.HasSuffix(p.Archive, securitySuffix) })
}
