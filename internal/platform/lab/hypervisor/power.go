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
	if p := s.machines[m.Name]; p != nil && p.isOn() {
		return nil
	}
	console, err := os.OpenFile(s.lab.Console(m.Name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	s.network.Reserve(m.Name, m.Address, m.MAC)
	ctx, cancel := context.WithCancel(ctx)
	boot := func() (bootEnd, error) { return s.boot(ctx, m, console) }
	awaitEnd, err := boot()
	if err != nil {
		cancel()
		console.Close()
		return err
	}
	p := &power{cancel: cancel, off: make(chan struct{})}
	s.machines[m.Name] = p
	go func() {
		defer close(p.off)
		defer console.Close()
		defer cancel()
		err := p.keepRunning(awaitEnd, boot)
		s.log.Info("the machine is off", "machine", m.Name, "error", cmp.Or(ctx.Err(), err))
	}()
	return nil
}

// bootEnd waits until a boot is over, and reports whether the machine restarts.
type bootEnd func() (restarts bool, err error)

func (s *server) boot(ctx context.Context, m Machine, console io.Writer) (bootEnd, error) {
	isContainer, err := s.lab.Container(m.Name).Exists()
	if err != nil {
		return nil, err
	}
	if isContainer {
		return s.bootContainer(ctx, m.Name, console)
	}
	return s.bootQEMU(ctx, m, console)
}

// keepRunning boots a machine again after each restart.
func (p *power) keepRunning(awaitEnd bootEnd, boot func() (bootEnd, error)) error {
	for {
		restarts, err := awaitEnd()
		if err != nil || !restarts {
			return err
		}
		p.restarts.Add(1)
		awaitEnd, err = boot()
		if err != nil {
			return err
		}
	}
}
