package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
)

// labFault is a command that does one thing to a node.
type labFault struct {
	name        string
	takesAll    bool   // Without a node, it acts on all nodes.
	action      string // begins the sentence of the plan; empty: do asks by itself
	does        string // completes "Changes the lab:"
	short, long string
	do          func(c *cobra.Command, l lab.Lab, node string) error
}

func newLabFaultCommands() []*cobra.Command {
	faults := []labFault{{
		name: "kill", takesAll: true, action: "Cut the power of", does: "cuts the power of a node", do: killInLab,
		short: "Cut the power of a node, or of all nodes",
		long:  `A node keeps its disk. "lab start" boots it again, and "imagebuild up DIR" brings all nodes back.`,
	}, {
		name: "start", action: "Boot", does: "boots a node", do: startInLab,
		short: "Boot a node again from its disk",
		long:  "It waits for the node's verdict. The key holders then unseal the node.",
	}, {
		name: "poweroff", action: "Shut down", does: "shuts down a node", do: injectInLab(hypervisor.PowerOff),
		short: "Press the power button of a node, and wait for its shutdown",
		long:  "An active node steps down first.",
	}, {
		name: "cut", action: "Disconnect", does: "disconnects a node", do: injectInLab(hypervisor.Cut),
		short: "Disconnect a node from the network",
		long:  `The link stays up, and packets are dropped. "lab heal" or the next boot reconnects the node.`,
	}, {
		name: "heal", takesAll: true, action: "Reconnect", does: "reconnects a node", do: injectInLab(hypervisor.Heal),
		short: "Reconnect a node to the network, or all nodes",
	}, {
		name: "replace", does: "destroys and replaces a node", do: replaceInLab,
		short: "Replace a node with a new one",
		long: `The new node has an empty disk and another node ID. This is "imagebuild up --replace-machine", which refuses if the
cluster cannot lose the node.`,
	}}
	var commands []*cobra.Command
	for _, f := range faults {
		commands = append(commands, f.command())
	}
	return commands
}

func (f labFault) command() *cobra.Command {
	argument := "NODE"
	if f.takesAll {
		argument = "[NODE]"
	}
	c := &cobra.Command{
		Use:     f.name + " " + argument,
		Short:   f.short,
		Long:    strings.TrimSpace(f.short + ".\n" + f.long),
		Example: fmt.Sprintf("  imagebuild lab %s try try-1", f.name),
		Args:    f.checkArguments,
		RunE:    inLab(f.run),
	}
	return onLab(commandline.Changes(c, commandline.Change{What: "the lab: " + f.does}), argument)
}

func (f labFault) checkArguments(c *cobra.Command, args []string) error {
	if f.takesAll && len(args) == 0 {
		return nil
	}
	return oneNode(c, args)
}

func (f labFault) run(c *cobra.Command, l lab.Lab, node string) error {
	if f.action != "" {
		if err := confirmInLab(c, l, f.action, node); err != nil {
			return err
		}
	}
	return f.do(c, l, node)
}

// confirmInLab has an action confirmed, whose sentence ends with the node's name, or else with the names of all nodes.
func confirmInLab(c *cobra.Command, l lab.Lab, action, node string) error {
	all, err := l.Names()
	if err == nil && node != "" {
		_, err = l.Find(node)
	}
	if err != nil {
		return err
	}
	plan := commandline.Plan{Record: c.ErrOrStderr()}
	plan.Step("%s %s.", action, cmp.Or(node, strings.Join(all, ", "), "no machine"))
	return commandline.ConfirmPlan(c, plan)
}

func killInLab(c *cobra.Command, l lab.Lab, node string) error {
	if err := l.Kill(c.Context(), node); err != nil {
		return err
	}
	sayTo(c.OutOrStdout())("The power is off. To switch it on again, run: " + clusterOf(c).dir.Command("up"))
	return nil
}

func injectInLab(verb hypervisor.Verb) func(*cobra.Command, lab.Lab, string) error {
	return func(c *cobra.Command, l lab.Lab, node string) error { return l.Inject(c.Context(), verb, node) }
}

func startInLab(c *cobra.Command, l lab.Lab, node string) error {
	r, err := clusterOf(c).openPlatform()
	if err != nil {
		return err
	}
	n, err := l.Start(c.Context(), r, node)
	if err != nil {
		return err
	}
	say := sayTo(c.OutOrStdout())
	if n.AwaitsHolders() {
		say(fmt.Sprintf("%s runs, and is sealed. To unseal it, run: %s", node, r.Dir.Command("unseal")))
		return nil
	}
	say(fmt.Sprintf("%s runs, and its server is %s.", node, n.Status.Server.StateInWords()))
	return nil
}

func replaceInLab(c *cobra.Command, _ lab.Lab, node string) error {
	up := upFlags{options: clusterdir.Options{Replace: []string{node}, Timeout: 30 * time.Minute}}
	return up.run(c, c.OutOrStdout())
}
