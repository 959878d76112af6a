package main

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/operate/firmware"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func newNodeFirmwareCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "firmware",
		Short: "Keep encrypted data through a change of the firmware or its keys",
		Long: `The TPM opens a node's encrypted data only while the keys of Secure Boot stay the same. Announce a change
beforehand, and the node binds its data anew. After a change that nobody has announced, unlock the node with its recovery key.

The commands require the role admin. "imagebuild help firmware" describes the procedures.`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newFirmwareAnnounceCommand(), newFirmwareCancelCommand(), newFirmwareUnlockCommand())
	return c
}

type firmwareFlags struct{ changeFlags }

// nodes refuses a user of a directory who is no admin, before any node is asked.
func (f *firmwareFlags) nodes(c *cobra.Command, operation string) ([]*nodeclient.Node, error) {
	if err := checkIdentityFlag(c); err != nil {
		return nil, err
	}
	if cluster := clusterOf(c); cluster.dir != "" {
		r, err := cluster.open()
		if err != nil {
			return nil, err
		}
		if name, role := r.Access.Person(); role != operator.Admin {
			return nil, fmt.Errorf("%s is not an admin of %s", name, r.Dir)
		}
	}
	return f.changeFlags.nodes(c, operation)
}

// person requires that the nodes have been selected.
func (f *firmwareFlags) person(c *cobra.Command) *holder.Holder {
	return clusterOf(c).holder(f.opened)
}

func newFirmwareAnnounceCommand() *cobra.Command {
	var f firmwareFlags
	var p messages.AnnounceParameters
	var window time.Duration
	var image string
	c := &cobra.Command{
		Use:   "announce [DIR]",
		Short: "Let nodes bind their data anew after a change that is about to be made",
		Long: `announce lets a node open its data with other keys in PK, KEK, db or dbx, provided that the same code boots. At the
first such boot the node binds its data to the new keys, which ends the announcement. The server keeps running.

A second announcement replaces the first.`,
		Example: `  imagebuild node firmware announce prod --all
  imagebuild node firmware announce --node 10.0.1.13 --image out/image`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			p.Seconds = int64(window.Seconds())
			if c.Flags().Changed("image") {
				measurements, err := readMeasurements(filepath.Join(image, "measurements.json"))
				if err == nil {
					p.Next, err = firmware.KernelOf(*measurements)
				}
				if err != nil {
					return fmt.Errorf("--image: %w", err)
				}
			}
			return f.announce(c, p, "Announce a change of the firmware to")
		},
	}
	f.register(c)
	c.Flags().DurationVar(&window, "window", 24*time.Hour, "end the announcement after this `TIME` without a change")
	c.Flags().StringVar(&image, "image", "", "also expect an upgrade to the bake in `DIR`, which has another Secure Boot certificate")
	c.Flags().BoolVar(&p.AnyCode, "any-code", false, "allow other drivers and boot programs too; anybody at the machine can then open the data")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		if window < time.Minute || window > binding.LongestAnnouncement {
			return fmt.Errorf("--window must be from 1m to %.0fh", binding.LongestAnnouncement.Hours())
		}
		return nil
	})
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: "nodes: adds interim key slots to their partitions"})
}

func newFirmwareCancelCommand() *cobra.Command {
	var f firmwareFlags
	c := &cobra.Command{
		Use:   "cancel [DIR]",
		Short: "End an announcement",
		Long: `cancel binds a node's data to the keys that the node has booted with, and to nothing else. If the keys have been
changed since that boot, reboot the node instead.`,
		Example: `  imagebuild node firmware cancel prod --all`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return f.announce(c, messages.AnnounceParameters{Cancel: true}, "End the announcement on")
		},
	}
	f.register(c)
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: "nodes: removes the interim key slots"})
}

func (f *firmwareFlags) announce(c *cobra.Command, p messages.AnnounceParameters, action string) error {
	nodes, err := f.nodes(c, operator.Announce)
	if err != nil {
		return err
	}
	targets := nodeclient.Each(c.Context(), nodes, firmware.Find)
	person := f.person(c)
	for i, t := range targets {
		if t.Err == nil {
			targets[i].Err = t.Result.WarnIfNew(person)
		}
	}
	var plan commandline.Plan
	if p.AnyCode {
		plan.Warn("Until the announcement ends, any program that starts on these machines can open their data.")
	}
	if p.Change != (binding.Change{}) {
		plan.Warn("Remembered key shares do not follow this change, so the holders must enrol the nodes again.")
	}
	if err := confirmTargets(c, plan, targets, action); err != nil {
		return err
	}
	return f.print(c, firmware.ChangeEach(targets, func(t *firmware.Target) (messages.Outcome, error) {
		person.LearnTPM(c.Context(), t.Node) // An unlock may have to recognise the TPM.
		return t.Announce(c.Context(), p, progressOf(c, t.Node))
	}))
}

// confirmTargets goes on without the nodes that have failed, unless all have.
func confirmTargets(c *cobra.Command, plan commandline.Plan, targets []firmware.Found, action string) error {
	plan.Record = c.ErrOrStderr()
	for _, t := range targets {
		if t.Err != nil {
			plan.Warn("%s is left out: %s", t.Node.Address, operator.ErrorOf(t.Err).Message)
			continue
		}
		plan.Step("%s %s (%s).", action, t.Node.Address, t.Node.Introduce(t.Result.Status.NodeID, t.Result.Status.Cluster))
		for _, warning := range t.Result.Warnings {
			plan.Warn("%s", warning)
		}
	}
	if len(plan.Steps) == 0 {
		return failedNodes(targets)
	}
	return commandline.ConfirmPlan(c, plan)
}
