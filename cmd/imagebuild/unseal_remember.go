package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func enrols(t *holder.Target) bool { return t.Enrolment != nil }

func planEnrolments(plan *commandline.Plan, targets []*holder.Target) {
	for _, t := range targets {
		if !enrols(t) {
			continue
		}
		plan.Step("Have %s remember %s.", t.Recipient, t.Shares)
		for _, warning := range t.Enrolment.Warnings {
			plan.Warn("%s", warning)
		}
	}
	if slices.ContainsFunc(targets, enrols) {
		plan.Warn("Whoever steals a whole machine has a server that unseals itself. " +
			"Whoever can sign and install an image can get the shares. This is experimental.")
	}
}

// enrolment says whether a node unseals itself from now on, or who is missing.
func (r unsealResult) enrolment() string {
	s := r.SelfUnseal
	switch {
	case s == nil:
		return "no"
	case s.IsReady():
		return "yes"
	case s.Condition == unsealstate.Held:
		return "yes, once holders have unsealed it"
	}
	tally := keyshares.Tally{Progress: len(s.Given), Given: s.Given, Required: cmp.Or(r.roster.Threshold, s.Required, r.Shares.Required)}
	if tally.Progress >= tally.Required {
		return "once it has the cluster's data"
	}
	return "after --remember by " + holder.Missing(tally, r.roster)
}

func newSharesForgetCommand() *cobra.Command {
	var target nodeTarget
	var format *string
	c := &cobra.Command{
		Use:   "forget",
		Short: "Have nodes destroy the shares that their TPMs remember",
		Long: `forget undoes "imagebuild unseal --remember" for all holders. The servers go on running, and need the key holders after their next
start. The shares themselves stay valid until a rekey. The command requires the role holder. See "imagebuild help self-unseal".`,
		Example: `  imagebuild shares forget --node 10.0.0.11
  imagebuild shares forget --all`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := target.nodes(c, operator.Forget)
			if err != nil {
				return err
			}
			return forgetShares(c, *format, nodes)
		},
	}
	target.register(c)
	format = formatFlag(c, textOrJSON)
	target.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: "the nodes: destroys the shares that they remember"})
}

func forgetShares(c *cobra.Command, format string, nodes []*nodeclient.Node) error {
	var plan commandline.Plan
	found := map[*nodeclient.Node]nodeclient.Outcome[operator.NodeStatus]{}
	for _, o := range nodeclient.Each(c.Context(), nodes, nodeclient.Status) {
		found[o.Node] = o
		if o.Err != nil {
			plan.Warn("%s keeps what it remembers: %s", o.Node.Address, operator.ErrorOf(o.Err).Message)
			continue
		}
		plan.Step("Have %s (%s) destroy the shares that it remembers.", o.Node.Address, o.Node.Introduce(o.Result.NodeID, o.Result.Cluster))
	}
	plan.Warn("Make sure that enough holders still have their shares. Without them, a node that restarts stays sealed for good.")
	if err := commandline.ConfirmPlan(c, plan); err != nil {
		return err
	}
	outcomes := nodeclient.Each(c.Context(), nodes, func(ctx context.Context, n *nodeclient.Node) (struct{}, error) {
		if found[n].Err != nil {
			return struct{}{}, found[n].Err
		}
		return nodeclient.Call[struct{}](ctx, n, operator.Forget, struct{}{}, nodeclient.Options{Expect: found[n].Result.Node})
	})
	return printOutcomes(c, format, outcomes, []string{"RESULT"}, func(struct{}) []string { return []string{"remembers no share"} })
}
