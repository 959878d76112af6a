package lab

import (
	"bytes"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestNewContainersGetASnapshotInsteadOfTheLog(t *testing.T) {
	s := clusterdir.Settings{Cluster: "try", Hostname: "vault.lab", Server: "vault", Nodes: 3}
	inventory := must.Get(Containers{}.Draft(s)).Files[containersFile]
	if !bytes.Contains(inventory, []byte("trailing_logs = 64")) {
		t.Errorf("the inventory is:\n%s", inventory)
	}
}

func TestOnlyEmulatedMachinesGetLongerTimeoutsForRaft(t *testing.T) {
	s := clusterdir.Settings{Cluster: "try", Hostname: "vault.lab", Server: "vault", Nodes: 3}
	for _, emulated := range []bool{false, true} {
		inventory := must.Get(draftMachines(s, emulated)).Files[inventoryFile]
		if bytes.Contains(inventory, []byte("performance_multiplier = 10")) != emulated {
			t.Errorf("emulated is %t, and the inventory is:\n%s", emulated, inventory)
		}
	}
}
