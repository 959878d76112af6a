package converge

import (
	"cmp"
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/operate/authority"
	"github.com/strongroom/strongroom/internal/operate/certify"
)

// planSignatures does what imagebuild certificate sign does before it asks. The platform signs for new nodes.
func (u *up) planSignatures(ctx context.Context, v road.View) (certify.Signer, certify.Plan, error) {
	signer := certify.Signer{Mount: cmp.Or(u.Site.Cluster().AuthMount, "cert"), Say: u.Say}
	certified := v.Select(func(n road.Node) bool { return n.Answers() && n.Status.Certificate != nil })
	if len(certified) == 0 || !u.isAdmin() {
		return signer, certify.Plan{}, nil
	}
	var err error
	signer.Root, err = authority.OpenRoot(u.Dir.Path(road.KeysDir))
	if err != nil {
		return signer, certify.Plan{}, err
	}
	plan, err := signer.Plan(ctx, certify.Selection{Nodes: road.Clients(certified), Members: road.Clients(v.Nodes)})
	return signer, plan, err
}

func (u *up) dueSignatures(ctx context.Context, v road.View) ([]string, error) {
	_, plan, err := u.planSignatures(ctx, v)
	if u.ledger != nil {
		for _, failure := range plan.Failures {
			u.attendant.sayOnce("warning: " + failure.Error())
		}
	}
	if len(plan.Steps) == 0 {
		return nil, err
	}
	return append(plan.Steps, plan.Warnings...), err
}

func (u *up) signStep(sentences []string) road.Step {
	return road.Step{Title: strings.Join(sentences, " "), Do: func(ctx context.Context) error {
		v, err := u.attendant.observe(ctx)
		if err != nil {
			return err
		}
		signer, plan, err := u.planSignatures(ctx, v)
		if err != nil {
			return err
		}
		return signer.Apply(ctx, plan, u.Wishes.Timeout)
	}}
}
