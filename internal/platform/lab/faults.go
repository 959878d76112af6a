package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// Kill cuts the power of a machine. Without a name, it is [Lab.Stop].
func (l Lab) Kill(ctx context.Context, name string) error {
	if name == "" {
		return l.Stop(ctx)
	}
	m, err := l.Find(name)
	if err != nil {
		return err
	}
	return l.machines.CutPower(ctx, m.Label)
}

// Inject applies Cut, Heal or PowerOff to a running machine. Heal needs no name.
func (l Lab) Inject(ctx context.Context, verb hypervisor.Verb, name string) error {
	power, err := l.machines.Status(ctx)
	if err != nil {
		return err
	}
	if len(power.On) == 0 {
		return hints.With(fmt.Errorf("the lab of %s is off", l.dir), l.dir.Command("up")+" switches it on")
	}
	request := hypervisor.Request{Verb: verb}
	if name != "" {
		m, err := l.Find(name)
		if err != nil {
			return err
		}
		if !slices.Contains(power.On, m.Label) {
			return errors.New(name + " is not running")
		}
		request.Node = m.Label
	}
	_, err = l.machines.Send(ctx, request)
	return err
}

// bootTimeout allows for emulated processors.
const bootTimeout = 15 * time.Minute

// Start switches a machine on unless it runs, and returns its node when that has started its server, or has refused to.
func (l Lab) Start(ctx context.Context, r *clusterdir.Run, name string) (clusterdir.Node, error) {
	m, err := l.Find(name)
	if err != nil {
		return clusterdir.Node{}, err
	}
	if err := l.switchOn(ctx, r, m, false); err != nil {
		return clusterdir.Node{}, err
	}
	for range wait.Backoff(time.Second, 10*time.Second, 1.2).For(bootTimeout).Attempts(ctx) {
		state, err := l.driver().State(ctx, m)
		if err != nil {
			return clusterdir.Node{}, err
		}
		if state != platform.On {
			break
		}
		v, err := r.Observe(ctx)
		if err != nil {
			return clusterdir.Node{}, err
		}
		if n := v.NodeAt(m.Address); hasBooted(n) {
			return n, nil
		}
	}
	return clusterdir.Node{}, cmp.Or(ctx.Err(), hints.With(fmt.Errorf("%s has not started", name), "see "+l.Console(m)))
}

func hasBooted(n clusterdir.Node) bool {
	if !n.Answers() {
		return false
	}
	gateIsClosed := n.Status.Gate != nil && len(n.Status.Gate.Failing) > 0
	serverRuns := !n.Is(operator.ServerDown) && !n.Is(operator.ServerUnknown)
	return serverRuns || gateIsClosed || n.IsSealedOnPurpose() || n.IsLocked() || n.Status.ConfigureError != ""
}

// switchOn refuses a machine that a recovery has left out, as up does.
func (l Lab) switchOn(ctx context.Context, r *clusterdir.Run, m vm.Machine, withoutSeed bool) error {
	d := l.driver()
	state, err := d.State(ctx, m)
	if err != nil {
		return err
	}
	if state == platform.Absent {
		return hints.With(fmt.Errorf("the machine of %s is gone", m.Name), "run "+l.dir.Command("up"))
	}
	v, err := r.Observe(ctx)
	if err != nil {
		return err
	}
	if v.Session == nil { // The lab is off, but this computer and the directory remember the recoveries.
		session, err := r.Connect(v.Location)
		if err != nil {
			return err
		}
		defer session.Close()
		v.Recoveries = session.Recoveries()
	}
	if v.IsLeftOutAt(m.Address) {
		return v.LeftOut(l.dir, m.Name)
	}
	return d.start(ctx, r, m, withoutSeed)
}

func (l Lab) driver() driver {
	if (Containers{}).Recognizes(l.dir) {
		return driver{nspawn(l), l.machines}
	}
	return driver{qemuEngine(l), l.machines}
}
