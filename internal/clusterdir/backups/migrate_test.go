package backups

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
)

func TestOldDirectoryHasItsBackupKeyOnlyInNodeConfig(t *testing.T) {
	dir := clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/vm"))
	s := search{run: &clusterdir.Run{Dir: dir}}
	if got := s.publicKeys(); got != nil {
		t.Errorf("without node.hcl, the keys are %q", got)
	}
	s.block = &node.Snapshot{Recipients: []string{"age1stated"}}
	if got := s.publicKeys(); !slices.Equal(got, s.block.Recipients) {
		t.Errorf("the keys are %q", got)
	}
}

func TestOldRehearsalThatStayedSealedCountsOnlyWithShamir(t *testing.T) {
	event := messages.EventOf("id", surface.Value[snapshot.Rehearsal](t, "cbeeee6f/snapshot.restored.json"))
	for _, hasAutoSeal := range []bool{false, true} {
		state := observedState{clusterID: "id", hasAutoSeal: hasAutoSeal}
		state.mergeRehearsal(event)
		if counts := state.rehearsed == event; counts == hasAutoSeal {
			t.Errorf("with an auto-unseal: %t, the rehearsal counts: %t", hasAutoSeal, counts)
		}
	}
}
