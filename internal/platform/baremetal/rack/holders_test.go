package rack

import (
	"context"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestEraseSparesAMachineWithUnfetchedShares(t *testing.T) {
	t.Parallel()
	s, _ := newCluster(t)
	status := s.machines[2].node()
	status.Shares.Outstanding = []operator.OutstandingShare{{Owner: "carol", Kind: keyshares.RecoveryKey}}
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}), "key shares of carol", "shares fetch")
	status.Shares.Outstanding[0].Kind = keyshares.WrappingToken

	status.Problems = []string{"agent: it does not answer"}
	operators := operatortest.NewSite(t)
	api := operators.Start("m3", worker.Handlers{operator.Shares: func(_ context.Context, call *worker.Call) (any, error) {
		return struct{}{}, call.Item(keyshares.Envelope{Schema: keyshares.EnvelopeSchema, Cluster: "test", What: "share bob",
			Kind: keyshares.UnsealKey, Ciphertext: "encrypted", Check: "digest"})
	}})
	s.Node = func(string) (*nodeclient.Node, error) { return operators.Client(api, operator.Admin), nil }
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}), "key shares of bob")
	api.Stop()
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}))
}

func TestEraseSparesSharesThatWereMadeAfterTheQuestion(t *testing.T) {
	t.Parallel()
	s, c := newCluster(t)
	status := s.machines[2].node()
	c.After = func(string) error { // The first write takes the lock.
		status.Shares.Outstanding = []operator.OutstandingShare{{Owner: "carol", Kind: keyshares.UnsealKey}}
		return nil
	}
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}), "key shares of carol", "untouched")
}

func TestEraseSparesTheOnlyCopyOfTheNewestBackupUnlessItIsAbandoned(t *testing.T) {
	t.Parallel()
	s, _ := newCluster(t)
	s.machines[2].node().Backups = &operator.BackupStatus{Taken: operator.BackupEvent{At: time.Now()}}
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}), "only copy of the backup", "snapshot fetch")
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m3", Abandon: true, Confirm: yes}))
}

func TestEraseForATeardownDoesNotWaitForHolders(t *testing.T) {
	t.Parallel()
	s, _ := newCluster(t)
	s.machines[2].node().Shares.Outstanding = []operator.OutstandingShare{{Owner: "carol", Kind: keyshares.UnsealKey}}
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Abandon: true, Confirm: yes}), "key shares of carol")
	s.Guard = nil
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}), "no connection")
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m3", Abandon: true, Confirm: yes}))
	if !WasErased(s.Inventory, "m3") || HasSecrets(s.Inventory, "m3") || WasErased(s.Inventory, "m2") {
		t.Error("the records do not show that only m3 was erased")
	}
}
