package hypervisor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// This file implements [supervisor.Machines].

func (s *server) Names() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.machines))
}

func (s *server) running(name string) (*power, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.machines[name]
	if p == nil || !p.isOn() {
		return nil, &imagelab.DownError{Name: name}
	}
	return p, nil
}

// Kill accepts a machine that is off, so that its destruction can be repeated.
func (s *server) Kill(name string) error {
	if p, err := s.running(name); err == nil {
		p.cut()
	}
	return nil
}

func (s *server) killAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.machines {
		p.cut()
	}
}

func (s *server) PowerOff(ctx context.Context, name string) error {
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

func (s *server) Cut(name string) error { return s.withCable(name, cable.Cut) }

func (s *server) Heal(name string) error { return s.withCable(name, cable.Heal) }

func (s *server) withCable(name string, do func(cable)) error {
	p, err := s.running(name)
	if err != nil {
		return err
	}
	do(p.boot.Load().cable)
	return nil
}
