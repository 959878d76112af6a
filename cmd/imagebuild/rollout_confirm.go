package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

func (f *rolloutFlags) printPlan(c *cobra.Command, r *rollout.Rollout) error {
	plan, err := r.Plan(c.Context())
	if err != nil {
		return err
	}
	if *f.format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), plan)
	}
	_, err = fmt.Fprint(c.OutOrStdout(), plan.Text(commandline.NamesOf(c)))
	return err
}

// confirm shows the nodes, and what happens to each of them.
func (f *rolloutFlags) confirm(c *cobra.Command, r *rollout.Rollout, command []string) error {
	return commandline.Confirm(c, func() (commandline.Plan, error) {
		nodes, err := r.Plan(c.Context())
		if err != nil {
			return commandline.Plan{}, err
		}
		plan := commandline.Plan{Text: nodes.Text(commandline.NamesOf(c)) + "\n", Recheck: true}
		f.addSteps(&plan, nodes, command)
		for _, n := range nodes.Nodes {
			if n.Order == 0 && !n.RunsTarget {
				plan.Warn("The image of %s is unknown. The rollout includes this node if it turns out to be outdated.", n.ID)
			}
		}
		return plan, nil
	})
}

// addSteps names the nodes in the steps, so that the answer does not apply to other nodes.
func (f *rolloutFlags) addSteps(plan *commandline.Plan, nodes rollout.Plan, command []string) {
	outdated := strings.Join(nodes.Outdated(), ", then ")
	switch {
	case outdated == "":
		plan.Step("Finish an interrupted rollout, if there is one. No node is known to be outdated.")
	case f.inPlace.on:
		plan.Step("Stage the image %s on the numbered nodes.", nodes.ImageVersion)
		plan.Step("Reboot %s.", outdated)
	default:
		if f.add != "" {
			plan.Step("Before each removal, start a new machine with: %s", f.add)
		}
		plan.Step("Remove %s from the cluster. After each removal, run: %s", outdated, strings.Join(command, " "))
		plan.Step("Go on only when the node's successor runs the image %s and is a healthy voter.", nodes.ImageVersion)
	}
}
