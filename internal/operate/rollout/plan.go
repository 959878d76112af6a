package rollout

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Plan is what a rollout would do. Its JSON is released.
type Plan struct {
	Schema       string        `json:"schema"`
	ImageVersion string        `json:"image_version"`
	InPlace      bool          `json:"in_place,omitempty"`
	Nodes        []PlannedNode `json:"nodes"`
	Refusal      string        `json:"refusal,omitempty"` // why the rollout would be refused
	RefusalHint  string        `json:"refusal_hint,omitempty"`
	Steps        []string      `json:"steps,omitempty"` // if members without an agent are replaced
	Notice       string        `json:"notice,omitempty"`
	Warning      string        `json:"warning,omitempty"` // why the new nodes may refuse their node.hcl
}

// PlannedNode is one member in a [Plan].
type PlannedNode struct {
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

// Plan returns what [Rollout.Apply] would do now. It changes nothing.
func (r *Rollout) Plan(ctx context.Context) (Plan, error) {
	c, err := GetCluster(ctx, r.Cluster)
	if err != nil {
		return Plan{}, err
	}
	target := r.Target
	if r.Adopt {
		target.Foreign = c.WithoutAgent()
	}
	if r.All {
		target.Old = c.IDs()
	}
	plan := Plan{Schema: "strongroom.rollout-plan/v1", ImageVersion: target.Version, InPlace: r.InPlace != nil,
		Nodes: plannedNodes(c, target), Steps: c.Steps(target)}
	if order := c.Order(target); len(order) > 0 {
		err := r.checkTarget(ctx, c, target, false)
		if err == nil && r.InPlace != nil {
			err = admitsInPlace(ctx, r.InPlace, c, order)
		}
		if err != nil {
			plan.Refusal, plan.RefusalHint = hints.Line(err), hints.Of(err)
		}
	}
	if warning := target.ConfigWarning(c); warning != nil {
		plan.Warning = hints.Render(warning)
	}
	if unreachable := c.WithoutAgent(); len(unreachable) > 0 && !r.Adopt {
		plan.Notice = "No agent can be reached at " + strings.Join(unreachable, ", ") +
			". If these servers have none, replace them with imagebuild rollout --adopt. Otherwise check firewall.monitoring in node.hcl."
	}
	return plan, nil
}

// checkTarget runs the checks that refuse a rollout, for its plan and before each of its steps. knownToFit leaves out the
// comparison with the cluster's needs, which takes many requests.
func (r *Rollout) checkTarget(ctx context.Context, c Cluster, target Target, knownToFit bool) error {
	if err := target.Admits(c); err != nil {
		return err
	}
	fits := target.Fits
	if knownToFit { // A member can still begin to change its seal while the rollout waits.
		fits = target.keepsSeal
	}
	if err := fits(ctx, r.Cluster, c); err != nil {
		return err
	}
	if r.InPlace != nil {
		return nil
	}
	return target.sparesHoldings(ctx, r.Cluster, c)
}

func plannedNodes(c Cluster, target Target) []PlannedNode {
	var nodes []PlannedNode
	order := map[string]int{}
	for i, m := range c.Order(target) {
		order[m.ID] = i + 1
	}
	for _, m := range c.Members {
		n := PlannedNode{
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
			n.AgentError = hints.Render(m.AgentError)
		}
		if n.Order > 0 {
			n.Reason = target.Outdated(m)
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// Outdated returns the ids of the nodes that get the image, in the order of their turns.
func (p Plan) Outdated() []string {
	nodes := slices.Clone(p.Nodes)
	slices.SortFunc(nodes, func(a, b PlannedNode) int { return cmp.Compare(a.Order, b.Order) })
	var ids []string
	for _, n := range nodes {
		if n.Order > 0 {
			ids = append(ids, n.ID)
		}
	}
	return ids
}
