package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// labFault is a command that does one thing to a node.
type labFault struct {
	verb        supervisor.Verb
	action      string // begins the sentence of the plan
	does        string // completes "Changes the lab:"
	short, long string
}

var (
	labKill = labFault{supervisor.Kill, "Cut the power of", "cuts the power of a node", "Cut the power of a node, or of all nodes of a directory",
		`A node keeps its disk. "lab start" boots it again, and "imagebuild up DIR" brings all nodes back.`}
	labStart = labFault{supervisor.Start, "Boot", "boots a node", "Boot a node again from its disk",
		"It waits for the node's verdict. In a directory, the key holders then unseal the node."}
	labPowerOff = labFault{supervisor.PowerOff, "Shut down", "shuts down a node", "Press the power button of a node, and wait for its shutdown",
		"An active node steps down first."}
	labCut = labFault{supervisor.Cut, "Disconnect", "disconnects a node", "Disconnect a node from the network",
		`The link stays up, and packets are dropped. "lab heal" or the next boot reconnects the node.`}
	labHeal    = labFault{supervisor.Heal, "Reconnect", "reconnects a node", "Reconnect a node to the network, or all nodes", ""}
	labReplace = labFault{supervisor.Replace, "Destroy and replace", "destroys and replaces a node", "Replace a node with a new one",
		`The new node has an empty disk and another node ID. For a directory, this is "imagebuild up --replace-machine", which
refuses if the cluster cannot lose the node.`}
)

func newLabFaultCommands() []*cobra.Command {
	return []*cobra.Command{
		onLab(labKill.command("kill NODE"), "[NODE]"),
		onLab(labStart.command("start NODE"), "NODE"),
		onLab(labPowerOff.command("poweroff NODE"), "NODE"),
		onLab(labCut.command("cut NODE"), "NODE"),
		onLab(labHeal.command("heal [NODE]"), "[NODE]"),
		onLab(labReplace.command("replace NODE"), "NODE"),
	}
}

func (f labFault) command(use string) *cobra.Command {
	c := &cobra.Command{
		Use:     use,
		Short:   f.short,
		Long:    strings.TrimSpace(f.short + ".\n" + f.long),
		Example: fmt.Sprintf("  imagebuild lab %s try try-1", f.verb),
		Args:    f.checkArguments,
		RunE:    inLab(f.run),
	}
	return commandline.Changes(c, commandline.Change{What: "the lab: " + f.does})
}

func (f labFault) checkArguments(c *cobra.Command, args []string) error {
	killsDirectory := f.verb == supervisor.Kill && clusterOf(c).dir != ""
	takesAll := f.verb == supervisor.Heal || killsDirectory
	if takesAll && len(args) == 0 {
		return nil
	}
	return oneNode(c, args)
}

func (f labFault) run(c *cobra.Command, l labTarget, node string) error {
	upAsks := f.verb == supervisor.Replace && clusterOf(c).dir != ""
	if !upAsks {
		if err := confirmInLab(c, l, f.action, node); err != nil {
			return err
		}
	}
	return doInLab(c, l, f.verb, node)
}
