package lab

import (
	"bytes"
	"testing"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyEmulatedMachinesGetLongerTimeoutsForRaft(t *testing.T) {
	key := must.Get(age.GenerateX25519Identity()).Recipient().String()
	s := clusterdir.Settings{Cluster: "try", Hostname: "vault.lab", Server: "vault", Nodes: 3,
		Holders:     keyshares.Roster{Threshold: 1, Holders: []keyshares.Holder{{Name: "owner", Key: key}}},
		Provisioner: key, BackupRecipient: key, RecoveryRecipient: key}
	for _, emulated := range []bool{false, true} {
		inventory := must.Get(draftMachines(s, emulated)).Files[inventoryFile]
		if bytes.Contains(inventory, []byte("performance_multiplier = 10")) != emulated {
			t.Errorf("emulated is %t, and the inventory is:\n%s", emulated, inventory)
		}
	}
}
