package nodeops

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Recovery is the plan of one action of [operator.Recover], for an admin to confirm.
type Recovery struct {
	Members  []Member // the survey from which it was made
	Steps    []string
	Warnings []string
	Apply    func(context.Context) ([]Change, error)
}

// PlanRecovery plans an action that rewrites Raft data. It asks all nodes of the session, so that it overlooks no more
// recent log. Keep may also be a node id. A refusal comes with the survey.
func (r Runner) PlanRecovery(ctx context.Context, session *nodeclient.Session, selected []*nodeclient.Node, request Request) (Recovery, error) {
	asked := selected
	if len(request.Only) > 0 {
		all, err := session.Including(ctx, selected)
		if err != nil {
			return Recovery{}, err
		}
		asked = all
	}
	if request.Keep != "" {
		kept, err := session.Nodes(request.Keep)
		if err != nil {
			return Recovery{}, err
		}
		request.Keep = kept[0].Address
		if !slices.Contains(asked, kept[0]) {
			asked = slices.Concat(asked, kept)
		}
	}
	members := surveyRaft(ctx, asked)
	request.Recoveries = session.Recoveries()
	plan, err := NewPlan(members, request)
	if err != nil {
		return Recovery{Members: members}, err
	}
	return Recovery{
		Members:  members,
		Steps:    plan.Steps(),
		Warnings: plan.Warnings,
		Apply:    func(ctx context.Context) ([]Change, error) { return r.Recover(ctx, plan), nil },
	}, nil
}

// PlanGenerateRoot plans restarts after which the key holders can generate a root token without a login.
func (r Runner) PlanGenerateRoot(ctx context.Context, nodes []*nodeclient.Node, riskQuorum bool) Recovery {
	turn := Turn{Operation: operator.Recover, RiskQuorum: riskQuorum, Parameters: func(stop messages.StopParameters) any {
		return messages.RecoverParameters{StopParameters: stop, Action: messages.GenerateRoot}
	}}
	return Recovery{
		Members: surveyRaft(ctx, nodes),
		Steps:   []string{"Restart these servers one at a time. Until its next restart, each allows generate-root without a token."},
		Apply:   func(ctx context.Context) ([]Change, error) { return r.InTurn(ctx, nodes, turn) },
	}
}

// PlanDiscardCopies plans the deletion of the copies that recoveries have made.
func (r Runner) PlanDiscardCopies(ctx context.Context, nodes []*nodeclient.Node) Recovery {
	members := surveyRaft(ctx, nodes)
	return Recovery{
		Members: members,
		Steps:   []string{"Delete the copies of the Raft data on these nodes."},
		Apply:   func(ctx context.Context) ([]Change, error) { return r.DiscardCopies(ctx, members) },
	}
}

func surveyRaft(ctx context.Context, nodes []*nodeclient.Node) []Member {
	return SurveyAll(ctx, nodes, messages.SurveyParameters{Raft: true})
}
