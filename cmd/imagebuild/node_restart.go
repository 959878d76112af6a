package main

import (
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

const inTurnHelp = `

A node first takes the cluster's lock and checks that the other voters are a quorum, as it does for a retirement. An
active node then steps down. A server that is down, sealed or without an active node needs no check.

Several nodes take turns, with the active node last. The command waits until each serves again, also for the key holders
of a Shamir seal, and stops at the first failure. It requires the role operator.`

func newNodeRestartCommand() *cobra.Command {
	const what = "the selected nodes: restarts their servers, one at a time"
	return turnCommand(operator.Restart, what, "Restart the server of", &cobra.Command{
		Short: "Restart the server, if the cluster can lose it",
		Long: `restart restarts Vault or OpenBao. The gate checks the host before the server starts again. With auto-unseal, it also
lifts a deliberate seal, which requires the role admin.` + inTurnHelp,
		Example: `  imagebuild node restart --node 10.0.1.11
  imagebuild node restart prod --all`,
	})
}

func newNodeRebootCommand() *cobra.Command {
	const what = "the selected nodes: reboots their machines, one at a time"
	return turnCommand(operator.Reboot, what, "Reboot", &cobra.Command{
		Short: "Reboot the machine, if the cluster can lose it",
		Long:  "reboot stops the server and reboots the machine." + inTurnHelp,
		Example: `  imagebuild node reboot --node 10.0.1.11
  imagebuild node reboot --all --timeout 20m`,
	})
}

func turnCommand(operation, what, action string, c *cobra.Command) *cobra.Command {
	var f changeFlags
	c.Use, c.Args = operation, noArguments
	c.RunE = func(c *cobra.Command, _ []string) error {
		nodes, err := f.nodes(c, operation)
		if err != nil {
			return err
		}
		if err := f.confirm(c, nodes, action); err != nil {
			return err
		}
		turn := nodeops.Turn{Operation: operation, RiskQuorum: f.riskQuorum, LiftsSeal: operation == operator.Restart}
		changes, err := f.runner(c).InTurn(c.Context(), nodes, turn)
		if err != nil {
			return err
		}
		return f.print(c, changes)
	}
	f.register(c)
	f.registerTimeout(c)
	f.registerRisk(c)
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: what})
}
