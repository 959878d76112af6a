package hypervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

func (s *server) names() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.machines))
}

func (s *server) running(name string) (*power, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.machines[name]
	if p == nil || !p.isOn() {
		return nil, errors.New(name + " is not running")
	}
	return p, nil
}

// kill accepts a machine that is off, so that its destruction can be repeated.
func (s *server) kill(name string) {
	if p, err := s.running(name); err == nil {
		p.cut()
	}
}

func (s *server) killAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.machines {
		p.cut()
	}
}

func (s *server) powerOff(ctx context.Context, name string) error {
	p, err := s.running(name)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, imagelab.PowerOffTimeout)
	defer cancel()
	if err := p.boot.Load().pressButton(ctx); err != nil {
		return err
	}
	select {
	case <-p.off:
		return nil
	case <-ctx.Done():
		return hints.With(fmt.Errorf("%s has not shut down: %w", name, context.Cause(ctx)), "see "+s.lab.Console(name))
	}
}

// heal reconnects one machine, or all that are on.
func (s *server) heal(name string) error {
	if name != "" {
		return s.withCable(name, cable.Heal)
	}
	for _, name := range s.names() {
		_ = s.withCable(name, cable.Heal) // The machine may be off.
	}
	return nil
}

func (s *server) withCable(name string, do func(cable)) error {
	p, err := s.running(name)
	if err != nil {
		return err
	}
	do(p.boot.Load().cable)
	return nil
}
