package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// rolloutPlan is what a rollout would do.
type rolloutPlan struct {
	Schema       string        `json:"schema"`
	ImageVersion string        `json:"image_version"`
	InPlace      bool          `json:"in_place,omitempty"`
	Nodes        []plannedNode `json:"nodes"`
	Refusal      string        `json:"refusal,omitempty"` // why the rollout would be refused
	Steps        []string      `json:"steps,omitempty"`   // if members without an agent are replaced
	Notice       string        `json:"notice,omitempty"`
	Warning      string        `json:"warning,omitempty"` // why the new nodes may refuse their node.hcl
}

type plannedNode struct {
	ID         string `json:"id"`
	Host       string `json:"host"`
	Role       string `json:"role"`
	Healthy    bool   `json:"healthy"`
	Image      string `json:"image,omitempty"`
	RunsTarget bool   `json:"runs_target"`
	Verdict    string `json:"verdict,omitempty"`
	AgentError string `json:"agent_error,omitempty"`
	Order      int    `json:"order,omitempty"`  // the node's place among those that are replaced, from 1
	Reason     string `json:"reason,omitempty"` // why the node is replaced
}

// checkNodeConfigs refuses a rollout whose new nodes would refuse one of the files of --node-config. It adds their
// audit devices to the target.
func checkNodeConfigs(c *cobra.Command, target *rollout.Baked, f *rolloutFlags) error {
	if len(f.configs) == 0 {
		return nil
	}
	if len(target.Parameters) == 0 {
		c.PrintErrln("warning: the image's manifest lists no parameters, so --node-config is not checked against the image")
		return nil
	}
	image, err := target.Image()
	if err != nil {
		return err
	}
	image.Past = []validate.Phase{validate.Bootstrap} // the cluster exists
	if f.inPlace.on {
		image.Past = append(image.Past, validate.FirstBoot)
	}
	mistakes := 0
	for _, file := range target.NodeConfigs {
		result, err := validate.Check(file.Name, file.Content, image)
		if err != nil {
			return err
		}
		printFindings(c, result)
		mistakes += len(result.Mistakes)
		if !result.Valid {
			continue
		}
		if err := target.Declare(render.DeclaredAudit(image.Server, result.Config.Audit)); err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	if mistakes > 0 {
		return fmt.Errorf("found %s in --node-config, so nothing was changed", page.Plural(mistakes, "mistake", "mistakes"))
	}
	return nil
}

func (f *rolloutFlags) printPlan(c *cobra.Command, makePlan func() (rolloutPlan, error)) error {
	plan, err := makePlan()
	if err != nil {
		return err
	}
	if *f.format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), plan)
	}
	return plan.writeText(c.OutOrStdout())
}

// confirm shows the nodes, and what happens to each of them.
func (f *rolloutFlags) confirm(c *cobra.Command, command []string, makePlan func() (rolloutPlan, error)) error {
	return commandline.Confirm(c, func() (commandline.Plan, error) {
		nodes, err := makePlan()
		if err != nil {
			return commandline.Plan{}, err
		}
		var table strings.Builder
		if err := nodes.writeText(&table); err != nil {
			return commandline.Plan{}, err
		}
		plan := commandline.Plan{Text: table.String() + "\n", Recheck: true}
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
func (f *rolloutFlags) addSteps(plan *commandline.Plan, nodes rolloutPlan, command []string) {
	outdated := strings.Join(nodes.outdated(), ", then ")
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

// outdated returns the ids of the nodes that get the image, in the order of their turns.
func (p rolloutPlan) outdated() []string {
	nodes := slices.Clone(p.Nodes)
	slices.SortFunc(nodes, func(a, b plannedNode) int { return cmp.Compare(a.Order, b.Order) })
	var ids []string
	for _, n := range nodes {
		if n.Order > 0 {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// planRollout returns what a rollout would do.
func planRollout(ctx context.Context, source *rollout.Source, slots rollout.Slots, target rollout.Target,
	f *rolloutFlags) (rolloutPlan, error) {
	c, err := rollout.GetCluster(ctx, source)
	if err != nil {
		return rolloutPlan{}, err
	}
	if f.adopt {
		target.Foreign = c.WithoutAgent()
	}
	if f.all {
		target.Old = c.IDs()
	}
	plan := planOf(c, target)
	if plan.Refusal == "" && len(c.Order(target)) > 0 {
		err := target.Fits(ctx, source, c)
		if err == nil && slots == nil {
			err = target.SparesShares(ctx, source, c)
		}
		if err == nil && slots != nil {
			err = rollout.AdmitsInPlace(ctx, slots, c, c.Order(target))
		}
		if err != nil {
			plan.Refusal = err.Error()
		}
	}
	plan.InPlace = slots != nil
	if doubt := target.ConfigWarning(c); doubt != nil {
		plan.Warning = doubt.String()
	}
	if silent := c.WithoutAgent(); len(silent) > 0 && !f.adopt {
		plan.Notice = "No agent can be reached at " + strings.Join(silent, ", ") +
			". If these servers have none, replace them with --adopt. Otherwise check firewall.monitoring in node.hcl."
	}
	return plan, nil
}

func planOf(c rollout.Cluster, target rollout.Target) rolloutPlan {
	plan := rolloutPlan{Schema: "strongroom.rollout-plan/v1", ImageVersion: target.Version, Steps: c.Steps(target)}
	order := map[string]int{}
	for i, m := range c.Order(target) {
		order[m.ID] = i + 1
	}
	for _, m := range c.Members {
		n := plannedNode{
			ID: m.ID, Host: m.Host, Role: "standby", Healthy: m.Healthy, Image: strings.TrimSpace(m.Image),
			RunsTarget: m.Root == target.Root, Verdict: string(m.Verdict), Order: order[m.ID],
		}
		switch {
		case m.Active:
			n.Role = "active"
		case !m.Voter:
			n.Role = "non-voter"
		}
		if slices.Contains(target.Foreign, m.ID) {
			n.AgentError = "no agent"
		} else if m.AgentError != nil {
			n.AgentError = m.AgentError.Error()
		}
		if n.Order > 0 {
			n.Reason = target.Outdated(m)
		}
		plan.Nodes = append(plan.Nodes, n)
	}
	if err := target.Admits(c); err != nil && len(order) > 0 {
		plan.Refusal = err.Error()
	}
	return plan
}

func (p rolloutPlan) writeText(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tHOST\tROLE\tIMAGE\tVERDICT\t"+map[bool]string{false: "REPLACED", true: "UPGRADED"}[p.InPlace])
	for _, n := range p.Nodes {
		if !n.Healthy {
			n.Role += ", not healthy"
		}
		when := "unknown"
		switch {
		case n.Order > 0:
			when = strconv.Itoa(n.Order)
			if n.Reason != rollout.ForImage {
				when += ": " + n.Reason
			}
		case n.RunsTarget:
			when = "no: runs " + p.ImageVersion
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", page.Printable(n.ID), page.Printable(n.Host), n.Role,
			page.Printable(n.Image), page.Printable(cmp.Or(n.AgentError, n.Verdict)), when)
	}
	if len(p.Steps) > 0 {
		fmt.Fprintln(table)
	}
	for i, step := range p.Steps {
		fmt.Fprintf(table, "%d. %s\n", i+1, page.Printable(step))
	}
	if p.Notice != "" {
		fmt.Fprintf(table, "\n%s\n", page.Printable(p.Notice))
	}
	if p.Warning != "" {
		fmt.Fprintf(table, "\nWarning: %s\n", page.PrintableLines(p.Warning))
	}
	if p.Refusal != "" {
		reason, hint := hints.Split(p.Refusal)
		fmt.Fprintf(table, "\nThe rollout would be refused: %s\n", hints.Text(page.Printable(reason), page.Printable(hint)))
	}
	return table.Flush()
}
