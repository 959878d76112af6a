package autoscaling

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/awsaccount/query"
)

// patience is how long a refresh tries without progress before it fails (instance-refresh-overview, "Limitations").
const patience = time.Hour

// defaultLimits apply without preferences and without a maintenance policy (understand-instance-refresh-default-values).
var defaultLimits = percentages{min: 90}

// The statuses of a refresh that has not ended (the type InstanceRefresh).
const (
	inProgress  = "InProgress"
	cancelling  = "Cancelling"
	rollingBack = "RollbackInProgress"
)

type refresh struct {
	id, status, reason string
	limits             percentages
	warmup             time.Duration
	autoRollback       bool
	desired            template // zero without a desired configuration
	total, remaining   int
	progressed         time.Time
	started, ended     time.Time
}

// launches returns the template that overrides the group's for new instances, if there is one.
func (r *refresh) launches() template {
	if r.status == rollingBack {
		return template{}
	}
	return r.desired
}

func (g *group) activeRefresh() *refresh {
	if n := len(g.refreshes); n > 0 && g.refreshes[n-1].ended.IsZero() {
		return g.refreshes[n-1]
	}
	return nil
}

// mayRefresh follows as-suspend-resume-processes.
func (g *group) mayRefresh() bool {
	return !g.suspended["InstanceRefresh"] && !g.suspended["Launch"] && !g.suspended["Terminate"]
}

// startInstanceRefresh takes its defaults from understand-instance-refresh-default-values.
func (g *group) startInstanceRefresh(form url.Values) (*query.Element, error) {
	r := &refresh{
		id:           uuid.NewString(),
		status:       inProgress,
		autoRollback: form.Get("Preferences.AutoRollback") == "true",
		started:      time.Now(),
	}
	var err error
	r.limits, err = readPercentages(form, "Preferences.", cmp.Or(g.maintenance, defaultLimits))
	if err != nil {
		return nil, err
	}
	warmup := g.warmup
	if warmup < 0 {
		warmup = int(g.gracePeriod.Seconds())
	}
	r.warmup = seconds(number(form, "Preferences.InstanceWarmup", warmup))

	const prefix = "DesiredConfiguration.LaunchTemplate."
	r.desired = template{id: form.Get(prefix + "LaunchTemplateId"), name: form.Get(prefix + "LaunchTemplateName"), version: form.Get(prefix + "Version")}
	if r.autoRollback && !g.reversible(r) {
		return nil, invalid("AutoRollback requires a desired configuration, and a group with a numbered launch template version")
	}
	goal := cmp.Or(r.desired, g.template)
	g.unlocked(func() { goal, err = g.resolve(goal) })
	if err != nil {
		return nil, err
	}
	if g.activeRefresh() != nil {
		return nil, query.Refuse("InstanceRefreshInProgress", "An Instance Refresh is already in progress and blocks the execution of this Instance Refresh.")
	}

	skipMatching := form.Get("Preferences.SkipMatching") == "true"
	g.markOutdated(r, func(m *member) bool { return !skipMatching || !m.template.same(goal) })
	g.refreshes = append(g.refreshes, r)
	return result(query.Field("InstanceRefreshId", r.id)), nil
}

// markOutdated ignores retained instances (instance-lifecycle-policy).
func (g *group) markOutdated(r *refresh, outdated func(*member) bool) {
	r.total = 0
	for _, m := range g.members {
		m.outdated = !m.leaving() && m.stage != retained && outdated(m)
		if m.outdated {
			r.total++
		}
	}
	r.remaining = r.total
	r.progressed = g.now()
}

// reversible follows RollbackInstanceRefresh.
func (g *group) reversible(r *refresh) bool {
	numbered := g.template.version != "" && !strings.HasPrefix(g.template.version, "$")
	return r.desired != template{} && numbered
}

// followRefresh ends the active refresh when it is time. [group.scale] replaces the instances in service.
func (g *group) followRefresh() {
	r := g.activeRefresh()
	if r == nil {
		return
	}
	outdated := g.selectMembers(func(m *member) bool { return m.outdated && !m.leaving() })
	if len(outdated) < r.remaining && r.status != cancelling {
		r.remaining = len(outdated)
		r.progressed = g.now()
	}
	settled := !slices.ContainsFunc(g.members, (*member).changing)
	ready := g.selectMembers(func(m *member) bool { return g.ready(m, r.warmup) })

	switch {
	case r.status == cancelling:
		if settled && len(g.replacement().old) == 0 {
			g.endRefresh(r, "Cancelled")
		}
	case len(outdated) == 0 && len(ready) >= g.desired:
		if settled {
			g.succeed(r)
		}
	case g.now().Sub(r.progressed) >= patience:
		g.fail(r)
	case g.mayRefresh() && !slices.ContainsFunc(outdated, (*member).counts):
		// The warm pool comes last (instance-refresh-overview, "How it works").
		for _, m := range outdated {
			g.terminate(m, "an instance refresh")
		}
	}
}

// succeed makes the desired configuration the group's (instance-refresh-overview, "Desired configuration").
func (g *group) succeed(r *refresh) {
	if r.status == rollingBack {
		g.endRefresh(r, "RollbackSuccessful")
		return
	}
	if r.desired != (template{}) {
		update := r.desired.form()
		update.Set("AutoScalingGroupName", g.name)
		if err := g.store(g.ctx, "UpdateAutoScalingGroup", update); err != nil {
			r.reason = hints.Render(err)
			return
		}
	}
	g.endRefresh(r, "Successful")
}

func (g *group) fail(r *refresh) {
	r.reason = "No instance could be replaced for an hour."
	switch {
	case r.status == rollingBack:
		g.endRefresh(r, "RollbackFailed")
	case r.autoRollback:
		g.rollBack(r)
	default:
		g.endRefresh(r, "Failed")
	}
}

// rollBack replaces the instances that do not have the group's own template (instance-refresh-rollback).
func (g *group) rollBack(r *refresh) {
	r.status = rollingBack
	g.markOutdated(r, func(m *member) bool { return !m.template.same(g.template) })
	for _, m := range g.selectMembers(func(m *member) bool { return m.outdated && m.phase == pending }) {
		g.terminate(m, "a rollback")
	}
}

func (g *group) endRefresh(r *refresh, status string) {
	g.config.Logf("group %s: the instance refresh is %s %s", g.name, status, r.reason)
	r.status = status
	r.ended = time.Now()
	for _, m := range g.members {
		m.outdated = false
	}
}

func (g *group) noActiveRefresh() error {
	return query.Refuse("ActiveInstanceRefreshNotFound", "No in progress or pending Instance Refresh found for Auto Scaling group %s", g.name)
}

// cancelInstanceRefresh waits for the launches and terminations that are under way, unless it is told not to
// (CancelInstanceRefresh).
func (g *group) cancelInstanceRefresh(form url.Values) (*query.Element, error) {
	r := g.activeRefresh()
	if r == nil {
		return nil, g.noActiveRefresh()
	}
	r.status = cancelling
	if form.Get("WaitForTransitioningInstances") == "false" {
		g.endRefresh(r, "Cancelled")
	}
	return result(query.Field("InstanceRefreshId", r.id)), nil
}

func (g *group) rollbackInstanceRefresh(url.Values) (*query.Element, error) {
	r := g.activeRefresh()
	if r == nil {
		return nil, g.noActiveRefresh()
	}
	if !g.reversible(r) {
		return nil, query.Refuse("IrreversibleInstanceRefresh", "The instance refresh %s cannot be rolled back", r.id)
	}
	g.rollBack(r)
	return result(query.Field("InstanceRefreshId", r.id)), nil
}

// describeInstanceRefreshes lists the newest first.
func (g *group) describeInstanceRefreshes(form url.Values) (*query.Element, error) {
	var list []*query.Element
	for _, r := range slices.Backward(g.refreshes) {
		if !selected(form, "InstanceRefreshIds", r.id) {
			continue
		}
		list = append(list, query.New("member",
			query.Field("InstanceRefreshId", r.id),
			query.Field("AutoScalingGroupName", g.name),
			query.Field("Status", r.status),
			query.Field("StatusReason", r.reason),
			query.Field("StartTime", r.started),
			query.Field("EndTime", r.ended),
			query.Field("InstancesToUpdate", r.remaining),
			query.Field("PercentageComplete", 100-100*r.remaining/max(1, r.total)),
		))
	}
	return result(query.New("InstanceRefreshes", list...)), nil
}
