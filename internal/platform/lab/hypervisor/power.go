package hypervisor

import (
	"cmp"
	"context"
	"io"
	"os"
	"sync/atomic"
)

// power lasts from the start of a machine until it is off, through its reboots.
type power struct {
	cancel   context.CancelFunc
	off      chan struct{}
	restarts atomic.Int32
	boot     atomic.Pointer[boot] // the current one
}

func (p *power) isOn() bool {
	select {
	case <-p.off:
		return false
	default:
		return true
	}
}

func (p *power) cut() {
	p.cancel()
	<-p.off
}

func (s *server) switchOn(ctx context.Context, m Machine) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.machines[m.Name]; p != nil && p.isOn() {
		return nil
	}
	console, err := os.OpenFile(s.lab.Console(m.Name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	s.network.Reserve(m.Name, m.Address, m.MAC)
	ctx, cancel := context.WithCancel(ctx)
	start := func() (*boot, error) { return s.boot(ctx, m, console) }
	first, err := start()
	if err != nil {
		cancel()
		console.Close()
		return err
	}
	p := &power{cancel: cancel, off: make(chan struct{})}
	p.boot.Store(first)
	s.machines[m.Name] = p
	go func() {
		defer close(p.off)
		defer console.Close()
		defer cancel()
		err := p.keepRunning(start)
		s.log.Info("the machine is off", "machine", m.Name, "error", cmp.Or(ctx.Err(), err))
	}()
	return nil
}

// boot lasts until a machine stops or restarts.
type boot struct {
	cable       cable
	pressButton func(context.Context) error
	awaitEnd    func() (restarts bool, err error)
}

// cable connects a machine to the lab's network.
type cable interface {
	Cut()
	Heal()
	IsCut() bool
}

func (s *server) boot(ctx context.Context, m Machine, console io.Writer) (*boot, error) {
	isContainer, err := s.lab.Container(m.Name).Exists()
	if err != nil {
		return nil, err
	}
	if isContainer {
		return s.bootContainer(ctx, m, console)
	}
	return s.bootQEMU(ctx, m, console)
}

// keepRunning boots a machine again after each restart.
func (p *power) keepRunning(start func() (*boot, error)) error {
	for {
		restarts, err := p.boot.Load().awaitEnd()
		if err != nil || !restarts {
			return err
		}
		p.restarts.Add(1)
		next, err := start()
		if err != nil {
			return err
		}
		p.boot.Store(next)
	}
}
