package clusterdir

import (
	"bytes"
	"cmp"
	"errors"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// DecodeRecord also reads a file with git's conflict markers. The other files then contain the changes of both sides, so
// the later revision counts. What guards the cluster is kept from both.
func DecodeRecord(content []byte) (Record, error) {
	ours, theirs := conflictSides(content)
	if bytes.Equal(ours, theirs) {
		return recordFormat.Decode(ours)
	}
	ourRecord, ourErr := recordFormat.Decode(ours)
	theirRecord, theirErr := recordFormat.Decode(theirs)
	err := errors.Join(ourErr, theirErr)
	bothAreDamaged := ourErr != nil && theirErr != nil
	if bothAreDamaged || errors.Is(err, stored.ErrNewer) {
		return Record{}, err
	}
	if ourErr != nil || theirRecord.Revision > ourRecord.Revision {
		return mergeRecords(theirRecord, ourRecord), nil
	}
	return mergeRecords(ourRecord, theirRecord), nil
}

func mergeRecords(later, earlier Record) Record {
	later.SetFamily(cmp.Or(later.Family(), earlier.Family()))
	later.ClusterID = cmp.Or(later.ClusterID, earlier.ClusterID)
	later.Seal = cmp.Or(later.Seal, earlier.Seal)
	later.SharedFolder = cmp.Or(later.SharedFolder, earlier.SharedFolder)
	later.Restore = cmp.Or(later.Restore, earlier.Restore)
	later.Teardown = cmp.Or(later.Teardown, earlier.Teardown)
	later.Recoveries = later.Recoveries.Merge(earlier.Recoveries)
	later.Audit = later.Audit.merge(earlier.Audit)
	if len(later.Location.Nodes) == 0 {
		later.Location = earlier.Location
	}
	return later
}

// conflictSides returns the two versions of a file that git could not merge, or any other content twice.
func conflictSides(content []byte) (ours, theirs []byte) {
	const begin, base, middle, end = "<<<<<<<", "|||||||", "=======", ">>>>>>>"
	after := end
	for line := range bytes.Lines(content) {
		switch marker := string(line[:min(len(line), len(begin))]); marker {
		case begin, base, middle, end:
			after = marker
			continue
		}
		if after == begin || after == end {
			ours = append(ours, line...)
		}
		if after == middle || after == end {
			theirs = append(theirs, line...)
		}
	}
	return ours, theirs
}
