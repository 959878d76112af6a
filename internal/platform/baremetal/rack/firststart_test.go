package rack

import (
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAMachineThatIsInstalledNeedsARecoveryBlock(t *testing.T) {
	s := newSite(t, 2)
	must.NoError(t, s.up("m1"))
	s.Image.Parameters["data_encryption"] = "tpm"
	must.NoError(t, s.up("m1"))
	_, err := s.Plan(t.Context(), Selection{})
	wantError(t, err, "m2", "no recovery block")
	wantError(t, s.up(), "m2", "no recovery block")
	s.machines[1].wantBoots()
}

func TestRulesOfTheBootstrapApplyOnlyWhileThereIsNoCluster(t *testing.T) {
	s := newSite(t, 2)
	founder := s.Inventory.Machines[0].Config
	founder.Bootstrap = &node.Bootstrap{Here: true, Shares: []node.BootstrapShare{{Name: "holder", PGP: "anVuaw=="}}}
	founder.Join.Leaders = []node.Leader{{Address: "https://m2.test:8200"}}
	wantError(t, s.up(), "m1", "share holder: cannot encrypt")
	s.machines[0].wantBoots()
	must.NoError(t, s.up("m2"))
	must.NoError(t, s.up())
}
