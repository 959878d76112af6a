package autoscaling

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// A lifecycle state is a phase and, during a transition, a stage (ec2-auto-scaling-lifecycle,
// warm-pool-instance-lifecycle).
const (
	pending           = "Pending"
	inService         = "InService"
	terminating       = "Terminating"
	terminated        = "Terminated"
	warmed            = "Warmed:" // the prefix of the phases in a warm pool
	warmedPending     = warmed + pending
	warmedTerminating = warmed + terminating

	wait     = ":Wait"
	proceed  = ":Proceed"
	retained = ":Retained"
)

// stageDelay is the least time in each stage. AWS names no figure, but no change is immediate, so an instance can learn
// its target state before there is a lifecycle action to complete.
const stageDelay = time.Second

type member struct {
	id       string // empty until EC2 has created the instance
	subnet   subnet
	template template

	phase, stage string
	target       string    // for the metadata service
	transition   string    // whose hooks the current phase runs
	since        time.Time // when the state began
	notBefore    time.Time // when the state may end
	actions      map[string]*action
	abandoned    string // why a hook has ended with ABANDON
	activity     *activity

	busy      bool // A call to EC2 is under way.
	off       bool // The group has yet to start the instance.
	running   bool
	unhealthy bool
	outdated  bool // A refresh is to replace it.
	protected bool
}

func (m *member) state() string { return m.phase + m.stage }

// counts reports whether the instance is part of the desired capacity.
func (m *member) counts() bool { return m.phase == pending || m.phase == inService }

func (m *member) warm() bool { return strings.HasPrefix(m.phase, warmed) }

func (m *member) leaving() bool { return m.phase == terminating || m.phase == warmedTerminating }

// changing reports whether the instance is in a transition that ends by itself.
func (m *member) changing() bool {
	inTransition := m.phase == pending || m.phase == warmedPending || m.leaving()
	return inTransition && m.stage != retained
}

// pooled reports whether the instance is ready in the warm pool.
func (m *member) pooled() bool { return m.warm() && !m.changing() && m.stage != retained }

func (g *group) enter(m *member, phase, stage, cause string) {
	m.phase = phase
	m.stage = stage
	m.since = g.now()
	m.notBefore = m.since.Add(stageDelay)
	m.actions = nil
	if m.id != "" {
		g.events = append(g.events, Event{At: time.Now(), Instance: m.id, State: m.state(), Cause: cause})
		g.config.Logf("group %s: %s is %s %s", g.name, m.id, m.state(), cause)
	}
}

// begin starts a transition. A launch that is still under way is cancelled.
func (g *group) begin(m *member, phase, target, transition, cause string) {
	m.activity.end("Cancelled", cause)
	m.activity = g.newActivity(m, transition, cause)
	m.target = target
	m.transition = transition
	m.abandoned = ""
	g.enter(m, phase, "", cause)
}

// takeOut deregisters an instance. The hooks begin only when it has drained (lifecycle-hooks-overview, steps 4 and 5).
func (g *group) takeOut(m *member, phase, target, cause string) {
	g.begin(m, phase, target, terminatingHook, cause)
	var longest time.Duration
	for _, targetGroup := range g.targetGroups {
		longest = max(longest, g.config.Targets.Deregister(targetGroup, m.id))
	}
	m.notBefore = m.notBefore.Add(longest)
	if longest > 0 {
		m.activity.status = "WaitingForELBConnectionDraining"
	}
}

func (g *group) terminate(m *member, cause string) {
	if m.warm() {
		g.takeOut(m, warmedTerminating, warmed+terminated, cause)
		return
	}
	g.takeOut(m, terminating, terminated, cause)
}

// terminateNow skips the draining and the hooks.
func (g *group) terminateNow(m *member, cause string) {
	g.terminate(m, cause)
	g.enter(m, m.phase, proceed, cause)
}

// step moves an instance through its transition.
func (g *group) step(m *member) {
	switch {
	case m.busy || !m.changing():
	case m.id == "" && m.leaving():
		g.remove(m)
	case m.id == "":
		g.create(m)
	case m.off && !m.leaving():
		g.start(m)
	case g.now().Before(m.notBefore):
	case m.stage == "":
		g.runHooks(m)
	case m.stage == wait:
		g.awaitHooks(m)
	default:
		g.finish(m)
	}
}

// call runs a slow call to EC2 without the lock, and then done with the lock.
func (g *group) call(m *member, call func() error, done func(error)) {
	m.busy = true
	g.calls.Go(func() {
		err := call()
		g.mu.Lock()
		defer g.mu.Unlock()
		m.busy = false
		if g.ctx.Err() == nil {
			done(err)
		}
	})
}

func (g *group) create(m *member) {
	// The group adds these tags to its instances (ec2-auto-scaling-tagging).
	launch := Launch{Group: g.name, Subnet: m.subnet.id, Zone: m.subnet.zone, Tags: map[string]string{"aws:autoscaling:groupName": g.name}}
	maps.Copy(launch.Tags, g.tags)
	spec := m.template
	var id string
	g.call(m, func() (err error) {
		spec, err = g.resolve(spec)
		if err != nil {
			return err
		}
		launch.TemplateID = spec.id
		launch.Version = spec.version
		launch.Tags["aws:ec2launchtemplate:id"] = spec.id
		launch.Tags["aws:ec2launchtemplate:version"] = spec.version
		id, err = g.config.Instances.Create(g.ctx, launch)
		return err
	}, func(err error) {
		if err != nil {
			g.failedZones[m.subnet.zone] = g.now()
			g.launchFailed(m, "Failed", hints.Render(err))
			g.remove(m)
			return
		}
		m.id = id
		m.template = spec
		g.enter(m, m.phase, m.stage, m.activity.cause)
	})
}

func (g *group) start(m *member) {
	g.call(m, func() error { return g.config.Instances.Start(g.ctx, m.id) }, func(err error) {
		if err != nil {
			g.launchFailed(m, "Failed", hints.Render(err))
			g.terminateNow(m, "the instance did not start")
			return
		}
		m.off = false
	})
}

// finish ends a transition after its hooks.
func (g *group) finish(m *member) {
	failure := "Instance failed to complete user's Lifecycle Action: Lifecycle Action was abandoned: " + m.abandoned
	switch {
	case m.abandoned != "" && m.transition == launchingHook:
		// The instance is terminated and replaced (lifecycle-hooks, "Considerations"). AWS names no exception from
		// the termination hooks for it.
		g.launchFailed(m, "Cancelled", failure)
		g.terminate(m, "its launch was abandoned")
	case m.abandoned != "" && g.onAbandon == "retain":
		// See manage-retained-instances.
		m.activity.end("Cancelled", failure)
		g.enter(m, m.phase, retained, m.abandoned)
	case m.phase == pending:
		// The registration follows the hooks (lifecycle-hooks-overview, step 3).
		if !g.suspended["AddToLoadBalancer"] {
			for _, targetGroup := range g.targetGroups {
				g.config.Targets.Register(targetGroup, m.id)
			}
		}
		g.arrive(m)
	case m.phase == warmedPending:
		g.park(m)
	default:
		g.destroy(m)
	}
}

func (g *group) arrive(m *member) {
	g.failures = 0
	m.activity.end("Successful", "")
	g.enter(m, m.target, "", "")
}

// park puts an instance into the state of the warm pool. A hibernated instance is stopped here.
func (g *group) park(m *member) {
	if m.target == warmed+"Running" {
		g.arrive(m)
		return
	}
	g.call(m, func() error { return g.config.Instances.Stop(g.ctx, m.id) }, func(err error) {
		if err != nil {
			g.retry(m, fmt.Errorf("stop: %w", err))
			return
		}
		m.off = true
		if m.phase == warmedPending {
			g.arrive(m)
		}
	})
}

func (g *group) destroy(m *member) {
	g.call(m, func() error { return g.config.Instances.Terminate(g.ctx, m.id) }, func(err error) {
		if err != nil {
			g.retry(m, fmt.Errorf("terminate: %w", err))
			return
		}
		g.enter(m, terminated, "", "")
		g.remove(m)
	})
}

func (g *group) retry(m *member, err error) {
	g.config.Logf("group %s: %s: %v", g.name, m.id, err)
	m.notBefore = g.now().Add(launchBackoff)
}

func (g *group) remove(m *member) {
	m.activity.end("Successful", "")
	g.members = slices.DeleteFunc(g.members, func(other *member) bool { return other == m })
}
