package reconcile

import (
	"cmp"
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

func (u *up) signStep(sentences []string) clusterdir.Step {
	return clusterdir.Step{Title: strings.Join(sentences, " "), Do: func(ctx context.Context) error {
		v, err := u.unsealer.observe(ctx)
		if err != nil {
			return err
		}
		due, err := comparison.PlanSignatures(ctx, u.Run, v)
		if err != nil {
			return err
		}
		if err := due.Signer.Apply(ctx, due.Plan, u.Options.Timeout); err != nil {
			return err
		}
		return u.lockOutOfServer(ctx) // After a change of keys, the roles must name a new intermediate CA.
	}}
}

// signAfterStartStep follows the wait for a cluster. A node that has just started can be too busy to answer, which shows
// neither a failure nor that nothing is due.
func (u *up) signAfterStartStep() clusterdir.Step {
	return clusterdir.Step{Title: "Sign the CA at which the nodes renew their certificates.", Do: func(ctx context.Context) error {
		var due comparison.Signatures
		var planErr error
		_, err := u.await(ctx, func(v clusterdir.View) []string {
			if !v.Serves() {
				return []string{noneServes}
			}
			due, planErr = comparison.PlanSignatures(ctx, u.Run, v)
			if planErr == nil && due.Plan.FoundNoServer() {
				return []string{noneServes}
			}
			return nil
		})
		if err := cmp.Or(err, planErr); err != nil {
			return err
		}
		return due.Signer.Apply(ctx, due.Plan, u.Options.Timeout)
	}}
}
