package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

// changeCommands are the commands that change nodes.
func changeCommands() []*cobra.Command {
	return []*cobra.Command{
		newNodeRestartCommand(), newNodeRebootCommand(), newNodeReloadCommand(), newNodeRecoverCommand(), newNodeResetCommand(),
		newNodeUpgradeCommand(), newNodeCancelUpgradeCommand(), newNodeForgetImagesCommand(), newNodeFirmwareCommand(),
		newNodeSetClockCommand(),
	}
}

// changeFlags are the flags of the commands that change nodes. Each command registers those that it has.
type changeFlags struct {
	nodeTarget
	format     commandline.Format
	wait       time.Duration
	riskQuorum bool
}

func (f *changeFlags) register(c *cobra.Command) {
	f.nodeTarget.register(c)
	f.format.Register(c, commandline.Text, commandline.JSON)
	checkFlags(c, func(*cobra.Command, []string) error {
		_, err := f.format.Get()
		return err
	})
}

func (f *changeFlags) registerTimeout(c *cobra.Command) {
	commandline.Timeout(c, &f.wait, 10*time.Minute, "wait this `TIME` for each node to serve again")
}

func (f *changeFlags) registerRisk(c *cobra.Command) {
	c.Flags().BoolVar(&f.riskQuorum, "risk-quorum", false, "go on even if the cluster loses its quorum; requires the role admin")
}

func (f *changeFlags) json() bool {
	format, _ := f.format.Get()
	return format == commandline.JSON
}

func (f *changeFlags) runner(c *cobra.Command) nodeops.Runner {
	r := nodeops.NewRunner(f.wait, func(line string) { printErrLine(c, line) })
	if cluster := clusterOf(c); cluster.isNamed {
		r.Directory = hints.Quote(string(cluster.dir))
	}
	return r
}

// confirm has an action on each of the nodes confirmed. The name of a node completes the action's sentence.
func (f *changeFlags) confirm(c *cobra.Command, nodes []*nodeclient.Node, action string, warnings ...string) error {
	return commandline.Confirm(c, func() (commandline.Plan, error) {
		plan, err := f.planFor(c, nodes, action)
		plan.Warnings = append(plan.Warnings, warnings...)
		return plan, err
	})
}

// planFor returns a plan with one step for each node, in the order of their turns.
func (f *changeFlags) planFor(c *cobra.Command, nodes []*nodeclient.Node, action string) (commandline.Plan, error) {
	var plan commandline.Plan
	members, err := nodeops.Turns(c.Context(), nodes)
	if err != nil {
		return plan, err
	}
	for _, m := range members {
		if m.Err != nil {
			plan.Warn("%s is changed only if it answers by then: %s", m.Node.Address, operator.ErrorOf(m.Err).Message)
			continue
		}
		plan.Step("%s %s.", action, describeMember(m))
		if m.Result.SealHeld {
			plan.Warn("%s was SEALED ON PURPOSE. imagebuild node restart lifts that seal, and no other change does.", m.Node.Address)
		}
		if m.Result.LostByStop {
			plan.Warn("On %s, %s. Leave this node out, and reset it when the other members have a leader.", m.Node.Address, messages.LostByStopReason)
		}
	}
	if f.riskQuorum {
		plan.Warn(quorumAtRisk)
	}
	return plan, nil
}

const quorumAtRisk = "With --risk-quorum the command goes on even if the cluster loses its quorum."

func describeMember(m nodeops.Member) string {
	return fmt.Sprintf("%s (%s, %s)", m.Node.Address, m.Node.Introduce(m.Result.NodeID, m.Result.Cluster), m.Result.Condition)
}

func (f *changeFlags) print(c *cobra.Command, changes []nodeops.Change) error {
	format, _ := f.format.Get()
	row := func(o messages.Outcome) []string { return []string{string(o.Condition), o.Summary} }
	if clusterOf(c).dir != "" { // Its nodes have names.
		return printOutcomes(c, format, changes, []string{"SERVER", "RESULT"}, row)
	}
	return printOutcomes(c, format, changes, []string{"ID", "SERVER", "RESULT"}, func(o messages.Outcome) []string {
		return append([]string{o.NodeID}, row(o)...)
	})
}
