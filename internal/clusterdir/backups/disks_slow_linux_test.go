//go:build slow

package backups

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOlderBackupsOutliveTheirMachine(t *testing.T) {
	t.Parallel()
	s := newSite(t, "")
	m := s.bootstrap()
	onDisk := func() []snapshot.Listed { return snapshot.List(t.Context(), m.sink).Archives }
	eventually.True(t, "the node has three backups", time.Minute, func() bool {
		must.NoError(t, take(t.Context(), s.run, s.view()))
		return len(onDisk()) >= 3
	})
	v := s.view()
	must.NoError(t, SaveFromDisks(t.Context(), s.run, v, v.Nodes))
	if copies := List(t.Context(), s.run.Dir).Archives; len(copies) != len(onDisk()) {
		t.Errorf("the node has %d backups, and %d were saved", len(onDisk()), len(copies))
	}

	must.NoError(t, os.RemoveAll(s.run.Dir.Path(CopiesDir)))
	s.write(CopiesDir, nil) // Nothing can be copied there.
	if err := SaveFromDisks(t.Context(), s.run, v, v.Nodes); err == nil || !strings.Contains(hints.Render(err), "--no-backup") {
		t.Errorf("got %v, want a refusal", err)
	}
	s.run.Options.NoBackup = true
	must.NoError(t, SaveFromDisks(t.Context(), s.run, v, v.Nodes))
}
