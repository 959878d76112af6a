package backupapi

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldEventsAreRewrittenWhole(t *testing.T) {
	m := Memory{Root: t.TempDir()}
	for _, file := range []string{takenFile, fetchedFile, rehearsedFile} {
		sample := "cbeeee6f/node/backups/" + filepath.Base(file)
		event := surface.Value[operator.BackupEvent](t, sample)
		surface.Stored(t, sample, eventFormat, surface.InFile(m.Root+file, func() error {
			ofAnotherCluster := operator.BackupEvent{At: event.At}
			return errors.Join(m.note(file, ofAnotherCluster), m.note(file, event))
		}))
	}
}
