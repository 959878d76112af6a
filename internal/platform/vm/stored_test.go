package vm

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldRecordsAreRewrittenWhole(t *testing.T) {
	const sample = "cbeeee6f/directories/vm/machines.state"
	file := recordFile(filepath.Join(t.TempDir(), "machines.state"))
	surface.Stored(t, sample, recordFormat, surface.InFile(string(file), func() error {
		return file.write(must.Get(parseRecords(surface.Data(t, sample))))
	}))
}
