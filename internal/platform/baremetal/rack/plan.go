package rack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Action is what "up" does with a machine.
type Action string

// The actions. All but Nothing and Blocked end with waiting for the node.
const (
	Nothing Action = "nothing"
	Wait    Action = "wait"
	PowerOn Action = "power-on" // from its disk
	Install Action = "install"
	Resume  Action = "resume" // serve the installer of an interrupted run
	Blocked Action = "blocked"
)

// Step is the part of a plan for one machine.
type Step struct {
	Name    string   `json:"name"`
	Action  Action   `json:"action"`
	Detail  string   `json:"detail"` // for Blocked, the error with its hint
	Notices []string `json:"notices,omitempty"`
	Err     error    `json:"-"` // for Blocked
}

// Selection names the machines of "plan" and "up".
type Selection struct {
	Names []string // empty: all
	// Restart allows cutting the power of a machine that is on, if nothing suggests that it is a node.
	Restart bool
}

// startedFor is how long the machine of an interrupted run is taken to be still in that run's hands.
const startedFor = 24 * time.Hour

// Plan returns what [Rack.Up] would do, after the same checks of the image and the credentials. It changes nothing.
func (r *Rack) Plan(ctx context.Context, s Selection) ([]Step, error) {
	machines, done, err := r.observe(ctx, s.Names)
	if err != nil {
		return nil, err
	}
	defer done()
	decisions := decideAll(ctx, machines, s.Restart)
	assets, err := r.prepare(ctx, installing(machines, decisions))
	if err != nil {
		return nil, err
	}
	defer assets.close()
	return stepsOf(machines, decisions, assets), nil
}

// PlanWithoutImage is [Rack.Plan] for an image that has not been baked yet, so it checks neither the image nor the credentials.
func (r *Rack) PlanWithoutImage(ctx context.Context, s Selection) ([]Step, error) {
	machines, done, err := r.observe(ctx, s.Names)
	if err != nil {
		return nil, err
	}
	defer done()
	return stepsOf(machines, decideAll(ctx, machines, s.Restart), &installAssets{}), nil
}

func stepsOf(machines []*machine, decisions map[*machine]decision, assets *installAssets) []Step {
	var steps []Step
	for _, m := range machines {
		d := decisions[m]
		step := Step{Name: m.Name, Action: d.action, Detail: d.detail, Notices: m.notices()}
		if d.action == Blocked {
			step.Err = d.err
			step.Detail = hints.Render(d.err)
		}
		if d.action == Install && m.enrols(assets) {
			step.Detail += ", and gets the Secure Boot certificate if the BMC can enrol it"
		}
		steps = append(steps, step)
	}
	return steps
}

// decision is an action with its reason: an error for Blocked, and a sentence for any other action.
type decision struct {
	action Action
	detail string
	err    error
}

func blocked(err error) decision { return decision{action: Blocked, err: err} }

func decideAll(ctx context.Context, machines []*machine, restart bool) map[*machine]decision {
	if restart && len(machines) > 0 {
		machines[0].askClusterForMembers(ctx)
	}
	decisions := map[*machine]decision{}
	for _, m := range machines {
		decisions[m] = m.decide(restart)
	}
	return decisions
}

// installing returns the machines that may call as installers.
func installing(machines []*machine, decisions map[*machine]decision) []*machine {
	var callers []*machine
	for _, m := range machines {
		if action := decisions[m].action; action == Install || action == Resume {
			callers = append(callers, m)
		}
	}
	return callers
}

// decide first rules out that the machine block is wrong. Then the node's answer decides, or else the power state.
func (m *machine) decide(restart bool) decision {
	if err := cmp.Or(m.recordErr, m.checkIdentity(), m.checkNoReplacementDue()); err != nil {
		return blocked(err)
	}
	switch {
	case m.node != nil:
		return m.decideForNode()
	case m.bmcErr != nil:
		return blocked(m.bmcErr)
	case m.BMC == nil:
		return m.decideWithoutBMC()
	}
	if err := m.checkOwnRecord(); err != nil {
		return blocked(err)
	}
	if m.off() {
		return m.decideWhileOff()
	}
	return m.decideWhileOn(restart)
}

// checkNoReplacementDue returns an error for the states that only "replace" or "erase" can end.
func (m *machine) checkNoReplacementDue() error {
	replace := m.rack.replaceCommand(m.Name)
	if m.exchanged() {
		return hints.With(fmt.Errorf("its secrets went to the machine with the MAC address %s", m.record.MAC),
			"correct mac in the inventory; if the hardware is new, run "+replace)
	}
	if m.record.Stage == erasing {
		return hints.With(errors.New("erasing its disk has not finished"), "run "+replace+", or imagebuild rack erase "+m.Name)
	}
	return nil
}

func (m *machine) decideForNode() decision {
	if lacks := m.lacks(m.node); lacks != "" {
		return decision{action: Wait, detail: lacks}
	}
	return decision{action: Nothing, detail: "it is a verified member"}
}

func (m *machine) decideWithoutBMC() decision {
	if m.record.Stage == installed {
		return decision{action: Wait, detail: "it is installed, and does not answer: switch it on if it is off"}
	}
	if somethingAnswered := !dialFailed(m.nodeErr); somethingAnswered {
		return decision{action: Wait, detail: "it seems to be a node, but cannot be asked"}
	}
	if _, err := m.methods(); err != nil {
		return blocked(err)
	}
	if err := m.checkBootstrap((*machine).mayBeMember); err != nil {
		return blocked(err)
	}
	return decision{action: Install, detail: "it has no BMC: unless it is running a node, start it from the network by " +
		"hand, to install to the disk " + m.Disk}
}

func (m *machine) decideWhileOff() decision {
	if m.record.Stage == installed {
		return decision{action: PowerOn, detail: "it is installed, and boots from its disk"}
	}
	return m.decideToInstall()
}

// decideWhileOn is for a machine whose node has not answered. Only its Install cuts the power.
func (m *machine) decideWhileOn(restart bool) decision {
	seemsNode := decision{action: Wait, detail: "it is on, and seems to be a node, but cannot be asked"}
	switch {
	case m.record.Stage == delivered:
		return decision{action: Resume, detail: "it has its secrets, and is finishing its installation"}
	case m.record.Booted != "":
		return decision{action: Resume, detail: "an earlier run has started its installer, which is sent back to the disk"}
	case m.record.Stage == installed:
		return seemsNode
	}

	refusal := m.checkRestart()
	startedLately := m.record.Stage == started && time.Since(m.record.Since) < startedFor
	somethingAnswered := !dialFailed(m.nodeErr)
	switch {
	case restart && refusal == nil:
		return m.decideToInstall()
	case startedLately:
		return m.decideToResume()
	case m.listed() || somethingAnswered:
		return seemsNode
	case refusal != nil:
		return blocked(refusal)
	}
	return blocked(hints.With(fmt.Errorf("it is on, and no node answers at %s, so it may be in use", m.Address),
		m.rack.inUseHint()))
}

func (m *machine) decideToInstall() decision {
	methods, err := m.methods()
	if err != nil {
		return blocked(err)
	}
	if err := m.checkBootstrap((*machine).mayBeMember); err != nil {
		return blocked(err)
	}
	detail := fmt.Sprintf("it boots the installer by %s, for the disk %s", methods[0].words, m.Disk)
	return decision{action: Install, detail: detail}
}

func (m *machine) decideToResume() decision {
	if d := m.decideToInstall(); d.action == Blocked {
		return d
	}
	return decision{action: Resume, detail: "an earlier run has started it: if its installer does not call, it is started " +
		"again where that is safe"}
}
