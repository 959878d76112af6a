package nodestatus

import (
	"errors"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// ReadShares describes what waits for key holders. The agent calls it, so that the worker, which any reader can start,
// needs no access to the shares. With an error, it still returns what can be read.
func ReadShares(root string) (operator.SharesStatus, error) {
	s := operator.SharesStatus{TakesDeposits: true}
	deposits, _ := keyshares.Deposits(root).List() // The next deposit replaces what is not listed.
	for _, c := range deposits {
		s.Deposits = append(s.Deposits, operator.DepositedShare{ID: c.ID(), Cluster: c.Cluster, Owner: c.Owner(), Proof: c.Proof})
	}
	kept, err := keyshares.Kept(root).List()
	errs := []error{err}
	for _, e := range kept {
		s.Outstanding = append(s.Outstanding, operator.OutstandingShare{
			ID: e.ID(), Owner: e.Owner(), Kind: e.Kind, Description: e.String(), Made: e.Made,
		})
	}
	for _, purpose := range keyshares.Purposes() {
		c, err := keyshares.ReadCeremony(root, purpose)
		errs = append(errs, err)
		if c == nil || c.Stage == keyshares.Finished {
			continue
		}
		s.Ceremonies = append(s.Ceremonies, operator.CeremonyStatus{
			Purpose: string(purpose), Stage: string(c.Stage), By: c.By, Started: c.Started,
			Progress: c.Tally.Progress, Required: c.Tally.Required,
		})
	}
	return s, errors.Join(errs...)
}
