package clusterdir

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldRecordIsRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/directories/vm/up.state"
	dir := Directory(t.TempDir())
	surface.Stored(t, sample, recordFormat, surface.InFile(dir.Path(RecordFile), func() error {
		return dir.UpdateRecord(func(*Record) {})
	}))
}

func TestOldAppliedSettingsAreRewrittenWhole(t *testing.T) {
	dir := Directory(t.TempDir())
	surface.Stored(t, "a84684a9/up.state", recordFormat, surface.InFile(dir.Path(RecordFile), func() error {
		return dir.UpdateRecord(func(*Record) {})
	}))
}
