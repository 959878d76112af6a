package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/operate/procedure"
	"github.com/strongroom/strongroom/internal/operate/slotimage"
)

func newNodeUpgradeCommand() *cobra.Command {
	var f changeFlags
	var u procedure.Upgrade
	var forget, cancel bool
	c := &cobra.Command{
		Use:   "upgrade IMAGE",
		Short: "Upgrade nodes with two slots in place",
		Long: `upgrade sends IMAGE, the output directory of a bake, to nodes that have two slots. Each node checks the signed
statement, writes the image to its idle slot, and reads it back. Its server goes on serving meanwhile.

When all nodes have staged the image, they reboot into it one at a time, by the same rule as for reboot. The image
becomes permanent when the gate has passed and the command has reached the node again. Otherwise the node falls back to
its previous image, and the command stops and prints the reason. The data and the node id stay.

After an interruption, run the same command again soon, because a node on trial waits only until its trial_timeout.
The command requires the role operator. For a whole cluster, prefer imagebuild rollout --in-place, which also compares
the image with the cluster and verifies each node afterwards.`,
		Example: `  imagebuild node upgrade out/image --node 10.0.1.11
  imagebuild node upgrade out/image --all --stage-only
  imagebuild node upgrade --cancel --all
  imagebuild node upgrade --forget --node 10.0.1.11`,
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case cancel && (len(args) > 0 || u.DryRun || u.StageOnly || forget):
				return &usageError{c.CommandPath(), errors.New("--cancel excludes an image, --dry-run, --stage-only and --forget")}
			case forget && (len(args) > 0 || u.DryRun || u.StageOnly):
				return &usageError{c.CommandPath(), errors.New("--forget excludes an image, --dry-run and --stage-only")}
			case !forget && !cancel && len(args) != 1:
				return &usageError{c.CommandPath(), errors.New("name one image: the output directory of its bake")}
			}
			nodes, err := f.nodes(c, operator.Upgrade)
			if err != nil {
				return err
			}
			if cancel {
				return f.print(c, f.runner(c).Cancel(c.Context(), nodes))
			}
			if forget {
				return f.print(c, f.runner(c).Forget(c.Context(), nodes))
			}
			image, disk, err := slotimage.Open(args[0])
			if err != nil {
				return err
			}
			defer disk.Close()
			u.Image, u.RiskQuorum = image, f.riskQuorum
			changes, err := f.runner(c).Upgrade(c.Context(), nodes, u)
			if err != nil {
				return err
			}
			return f.print(c, changes)
		},
	}
	f.register(c)
	f.registerRisk(c)
	insistFlags(c, &u.Insist)
	c.Flags().DurationVar(&f.wait, "wait", 30*time.Minute, "wait this `TIME` for each node to serve again or to fall back")
	c.Flags().BoolVar(&u.DryRun, "dry-run", false, "only ask the nodes whether they accept the image")
	c.Flags().BoolVar(&u.StageOnly, "stage-only", false, "write the image to the idle slots, and reboot no node")
	c.Flags().BoolVar(&forget, "forget", false, "have the nodes forget the images that have failed on them")
	c.Flags().BoolVar(&cancel, "cancel", false, "end the stagings that are running on the nodes; requires the role admin")
	return c
}

// insistFlags registers the flags that override a node's refusal of an image.
func insistFlags(c *cobra.Command, insist *slotwriter.Insist) {
	c.Flags().BoolVar(&insist.Retry, "retry", false, "accept an image from which a node has fallen back")
	c.Flags().BoolVar(&insist.Older, "allow-older", false,
		"accept an image with an older version or another name; requires the role admin")
	c.Flags().BoolVar(&insist.OlderServer, "allow-older-server", false,
		"accept a server that is older than one that has opened the data; requires the role admin")
}
