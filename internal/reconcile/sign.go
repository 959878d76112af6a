package reconcile

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
)

// planSignatures does what imagebuild certificate sign does before it asks. The platform signs for new nodes.
func (u *up) planSignatures(ctx context.Context, v clusterdir.View) (certify.Signer, certify.Plan, error) {
	signer := certify.Signer{Mount: cmp.Or(u.Provider.Cluster().AuthMount, "cert"), Say: u.Say}
	certified := v.Select(func(n clusterdir.Node) bool { return n.Answers() && n.Status.Certificate != nil && !n.IsLocked() })
	if len(certified) == 0 || !u.IsAdmin() {
		return signer, certify.Plan{}, nil
	}
	var err error
	signer.Root, err = derived.FactsOf(u.Run).OpenRoot(u.Dir)
	if err != nil {
		return signer, certify.Plan{}, err
	}
	mayBeDue := func(n clusterdir.Node) bool {
		return mayNeedSignature(n) || signer.Root.Cross.Difference(n.Presented()) != ""
	}
	// Most runs need to ask only the active node, about the intermediate CA.
	if active := v.Select(clusterdir.Node.IsActive); len(active) > 0 && !slices.ContainsFunc(certified, mayBeDue) {
		plan, err := signer.Plan(ctx, certify.Selection{Members: clusterdir.Clients(active), Statuses: clusterdir.Statuses(active)})
		if err != nil || len(plan.Steps)+len(plan.Failures) == 0 {
			return signer, plan, err
		}
	}
	all := certify.Selection{Nodes: clusterdir.Clients(certified), Members: clusterdir.Clients(v.Nodes), Statuses: clusterdir.Statuses(v.Nodes)}
	plan, err := signer.Plan(ctx, all)
	return signer, plan, err
}

// mayNeedSignature reports whether a node has a problem, or a certificate that it should have renewed by now.
func mayNeedSignature(n clusterdir.Node) bool {
	certificate := n.Status.Certificate
	age := time.Since(certificate.NotBefore)
	lifetime := certificate.NotAfter.Sub(certificate.NotBefore)
	return n.NotReadyReason() != "" || age < 0 || age > lifetime/3*2
}

func (u *up) dueSignatures(ctx context.Context, v clusterdir.View) ([]string, error) {
	_, plan, err := u.planSignatures(ctx, v)
	if u.lease != nil {
		for _, failure := range plan.Failures {
			u.SayOnce("warning: " + hints.Render(failure))
		}
	}
	if len(plan.Steps) == 0 {
		return nil, err
	}
	return append(plan.Steps, plan.Warnings...), err
}

func (u *up) signStep(sentences []string) clusterdir.Step {
	return clusterdir.Step{Title: strings.Join(sentences, " "), Do: func(ctx context.Context) error {
		v, err := u.unsealer.observe(ctx)
		if err != nil {
			return err
		}
		signer, plan, err := u.planSignatures(ctx, v)
		if err != nil {
			return err
		}
		if err := signer.Apply(ctx, plan, u.Options.Timeout); err != nil {
			return err
		}
		return u.lockOutOfServer(ctx) // After a change of keys, the roles must name a new intermediate CA.
	}}
}

// signAfterStartStep follows the wait for a cluster. A node that has just started can be too busy to answer, which shows
// neither a failure nor that nothing is due.
func (u *up) signAfterStartStep() clusterdir.Step {
	return clusterdir.Step{Title: "Sign the CA at which the nodes renew their certificates.", Do: func(ctx context.Context) error {
		var signer certify.Signer
		var plan certify.Plan
		var planErr error
		_, err := u.await(ctx, func(v clusterdir.View) []string {
			if !v.Serves() {
				return []string{noneServes}
			}
			signer, plan, planErr = u.planSignatures(ctx, v)
			if planErr == nil && plan.FoundNoServer() {
				return []string{noneServes}
			}
			return nil
		})
		if err := cmp.Or(err, planErr); err != nil {
			return err
		}
		return signer.Apply(ctx, plan, u.Options.Timeout)
	}}
}
