package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

func newNodeResetCommand() *cobra.Command {
	var f changeFlags
	var abandon bool
	c := &cobra.Command{
		Use:   "reset",
		Short: "Remove a node from its cluster, destroy its data, and start it afresh",
		Long: `reset removes one node from its cluster, if the cluster can lose it, and destroys its Raft data and the copies of that
data. The node then starts with a new id, and joins the cluster as a new member. It keeps its audit log, its journal
and the backups of a file sink.

The node refuses unless another member is active, because it may have the last copy of the data. The command also
refuses if a recovery has left the node out, and the node has writes that the cluster lacks. It ends when the server
runs again, and has joined if it can do so without key holders.

A node that was reset does not initialise a new cluster, unless its bootstrap block names the old one in "replaces". The
command requires the role admin.`,
		Example: `  imagebuild node reset --node 10.0.1.13
  imagebuild node reset --node 10.0.1.13 --abandon`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := f.nodes(c, operator.Reset)
			if err != nil {
				return err
			}
			var m nodeops.Member
			err = commandline.Confirm(c, func() (commandline.Plan, error) {
				m = nodeops.SurveyAll(c.Context(), nodes, messages.SurveyParameters{})[0]
				return f.planReset(c, m, abandon)
			})
			if err != nil {
				return err
			}
			p := messages.ResetParameters{RiskQuorum: f.riskQuorum, Abandon: abandon}
			return f.print(c, []nodeops.Change{f.runner(c).Reset(c.Context(), m, p)})
		},
	}
	f.register(c)
	f.registerTimeout(c)
	f.registerRisk(c)
	_ = c.Flags().MarkHidden("all")
	c.Flags().BoolVar(&abandon, "abandon", false, "destroy the data although no other member may have it")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		if len(f.named) != 1 {
			return errors.New("name exactly one node with --node")
		}
		return nil
	})
	return commandline.Changes(onNodes(c), commandline.Change{
		What: "one node and its cluster: removes the member, and destroys its data",
	})
}

// planReset fails if the node may have writes that its cluster lacks, unless they are abandoned.
func (f *changeFlags) planReset(c *cobra.Command, m nodeops.Member, abandon bool) (commandline.Plan, error) {
	plan := commandline.Plan{Record: c.ErrOrStderr(), Recheck: true}
	if m.Err != nil {
		return plan, fmt.Errorf("%s: %w", m.Node.Address, m.Err)
	}
	plan.Step("Destroy the data of %s, and start the node afresh.", describeMember(m))
	if f.riskQuorum {
		plan.Warn(quorumAtRisk)
	}
	if abandon {
		plan.Warn("With --abandon the data is destroyed even if it is the last copy.")
		return plan, nil
	}
	session, err := f.session(c)
	if err != nil {
		return plan, err
	}
	return plan, nodeops.CheckReset(c.Context(), session, m)
}
