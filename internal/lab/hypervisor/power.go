package hypervisor

import (
	"cmp"
	"context"
	"io"
	"os"
	"sync/atomic"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/lab/vm"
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
	config := s.config(m.Name, console)
	ctx, cancel := context.WithCancel(ctx)
	running, err := vm.Start(ctx, config)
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
		err := p.keepRunning(ctx, running)
		s.log.Info("the machine is off", "machine", m.Name, "error", cmp.Or(ctx.Err(), err))
	}()
	return nil
}

func (s *server) config(name string, console io.Writer) vm.Config {
	return vm.Config{
		Name:       name,
		UUID:       uuid.NewSHA1(uuid.NameSpaceDNS, []byte(name)).String(),
		Network:    s.network,
		Forwards:   []int{},
		Disk:       &vm.Disk{Path: s.lab.path(name, diskFile), Durable: true},
		Extra:      []*vm.Disk{{Path: s.lab.path(name, seedFile)}},
		TPM:        &vm.TPM{Dir: s.lab.path(name, tpmDir)},
		SecureBoot: &vm.SecureBoot{}, // The keys are in the variables.
		Variables:  s.lab.path(name, firmwareFile),
		Reboot:     true,
		Watchdog:   true,
		Dir:        s.lab.path(name, "run"),
		Live:       console,
		Log:        s.log,
	}
}

// keepRunning starts QEMU again after each reset of the guest, at which it exits.
func (p *power) keepRunning(ctx context.Context, running *vm.Machine) error {
	for {
		how, err := running.Wait(ctx)
		running.Close()
		if err != nil || how.Reason != "guest-reset" {
			return err
		}
		p.restarts.Add(1)
		running, err = vm.Start(ctx, running.Config())
		if err != nil {
			return err
		}
	}
}
