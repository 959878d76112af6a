package rack

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEraseSparesAMachineWithUnfetchedShares(t *testing.T) {
	t.Parallel()
	s, _ := newCluster(t)
	status := s.machines[2].node()
	status.Shares.Outstanding = []operator.OutstandingShare{{Owner: "carol", Kind: keyshares.RecoveryKey}}
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}), "key shares of carol", "shares fetch")
	status.Shares.Outstanding[0].Kind = keyshares.WrappingToken
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m3", Confirm: yes}))
}
