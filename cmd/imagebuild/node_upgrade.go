package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/slotimage"
)

func newNodeUpgradeCommand() *cobra.Command {
	var f changeFlags
	var u nodeops.Upgrade
	c := &cobra.Command{
		Use:   "upgrade IMAGE",
		Short: "Upgrade nodes with two slots in place",
		Long: `upgrade sends IMAGE, the output directory of a bake, to nodes that have two slots. Each node checks the signed
statement, writes the image to its idle slot, and reads it back. Its server goes on serving meanwhile. With DIR, the default
is the image that up has baked.

When all nodes have staged the image, they reboot into it one at a time, by the same rule as for reboot. The image
becomes permanent when the gate has passed and the command has reached the node again. Otherwise the node falls back to
its previous image, and the command stops and prints the reason. The data and the node id stay.

After an interruption, run the same command again soon, because a node on trial waits only until its trial_timeout.
The command requires the role operator. For a whole cluster, prefer imagebuild rollout --in-place, which also compares
the image with the cluster and verifies each node afterwards. --dry-run asks the nodes whether they accept the image.`,
		Example: `  imagebuild node upgrade out/image --node 10.0.1.11
  imagebuild node upgrade out/image --all --stage-only`,
		RunE: func(c *cobra.Command, args []string) error {
			u.DryRun = commandline.DryRun(c)
			if dir := clusterOf(c).dir; dir != "" && len(args) == 0 {
				args = []string{dir.Path(clusterdir.ImageDir)}
			}
			nodes, err := f.nodes(c, operator.Upgrade)
			if err != nil {
				return err
			}
			image, disk, err := slotimage.Open(args[0])
			if err != nil {
				return err
			}
			defer disk.Close()
			u.Image, u.RiskQuorum = image, f.riskQuorum
			return f.upgrade(c, nodes, u)
		},
	}
	f.register(c)
	f.registerRisk(c)
	insistFlags(c, &u.Insist)
	commandline.Timeout(c, &f.wait, 30*time.Minute, "wait this `TIME` for each node to serve again or to fall back")
	c.Flags().BoolVar(&u.StageOnly, "stage-only", false, "write the image to the idle slots, and reboot no node")
	checkFlags(c, func(c *cobra.Command, args []string) error {
		usesDirectory := len(args) == 0 && clusterOf(c).dir != ""
		if len(args) != 1 && !usesDirectory {
			return errors.New("name one image: the output directory of its bake")
		}
		return nil
	})
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{
		What: "the selected nodes: writes an image to their idle slots, and reboots them into it",
	})
}

func (f *changeFlags) upgrade(c *cobra.Command, nodes []*nodeclient.Node, u nodeops.Upgrade) error {
	if !u.DryRun { // The result of a dry run is the nodes' answers.
		err := commandline.Confirm(c, func() (commandline.Plan, error) { return f.planUpgrade(c, nodes, u) })
		if err != nil {
			return err
		}
	}
	changes, err := f.runner(c).Upgrade(c.Context(), nodes, u)
	if err != nil {
		return err
	}
	return f.print(c, changes)
}

// planUpgrade fails if a node does not accept the image.
func (f *changeFlags) planUpgrade(c *cobra.Command, nodes []*nodeclient.Node, u nodeops.Upgrade) (commandline.Plan, error) {
	u.DryRun = true
	answers, err := f.runner(c).Upgrade(c.Context(), nodes, u)
	if err := errors.Join(err, failedNodes(answers)); err != nil {
		return commandline.Plan{}, err
	}
	action := "Stage the image " + u.Image.Version + ", and reboot into it, on"
	if u.StageOnly {
		action = "Stage the image " + u.Image.Version + " on"
	}
	plan, err := f.planFor(c, nodes, action)
	for _, answer := range answers {
		plan.Text += page.Printable(answer.Node.Label()+" "+answer.Result.Summary) + ".\n"
	}
	return plan, err
}

func newNodeCancelUpgradeCommand() *cobra.Command {
	const what = "the selected nodes: ends the staging of an image"
	return slotCommand(what, (*changeFlags).cancelUpgrade, &cobra.Command{
		Use:   "cancel-upgrade",
		Short: "End the staging of an image",
		Long: `cancel-upgrade ends the stagings that are running on the nodes, whoever has begun them. The nodes go on running their
present image. The command requires the role admin.`,
		Example: `  imagebuild node cancel-upgrade --all`,
	})
}

func newNodeForgetImagesCommand() *cobra.Command {
	const what = "the selected nodes: deletes their record of images that have failed"
	return slotCommand(what, (*changeFlags).forgetImages, &cobra.Command{
		Use:   "forget-images",
		Short: "Have nodes forget the images that have failed on them",
		Long: `forget-images has the nodes forget the images from which they have fallen back. They stop reporting the fallback, and
accept these images again. The command requires the role operator.`,
		Example: `  imagebuild node forget-images --node 10.0.1.11`,
	})
}

func slotCommand(what string, run func(*changeFlags, *cobra.Command, []*nodeclient.Node) error, c *cobra.Command) *cobra.Command {
	var f changeFlags
	f.register(c)
	c.Args = noArguments
	c.RunE = func(c *cobra.Command, _ []string) error {
		nodes, err := f.nodes(c, operator.Upgrade)
		if err != nil {
			return err
		}
		return run(&f, c, nodes)
	}
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: what})
}

func (f *changeFlags) cancelUpgrade(c *cobra.Command, nodes []*nodeclient.Node) error {
	if err := f.confirm(c, nodes, "End any staging on"); err != nil {
		return err
	}
	return f.print(c, f.runner(c).Cancel(c.Context(), nodes))
}

func (f *changeFlags) forgetImages(c *cobra.Command, nodes []*nodeclient.Node) error {
	if err := f.confirm(c, nodes, "Delete the record of failed images on"); err != nil {
		return err
	}
	return f.print(c, f.runner(c).Forget(c.Context(), nodes))
}

// insistFlags registers the flags that override a node's refusal of an image.
func insistFlags(c *cobra.Command, insist *slotwriter.Insist) {
	c.Flags().BoolVar(&insist.Retry, "retry", false, "accept an image from which a node has fallen back")
	c.Flags().BoolVar(&insist.Older, "allow-older", false,
		"accept an image with an older version or another name; requires the role admin")
	c.Flags().BoolVar(&insist.OlderServer, "allow-older-server", false,
		"accept a server that is older than one that has opened the data; requires the role admin")
}
