package scalinggroup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// PowerOn implements [platform.Driver].
func (p *driver) PowerOn(machines []platform.Machine) []clusterdir.Step {
	names := platform.Names(machines)
	return []clusterdir.Step{{
		Title: "Switch on " + strings.Join(names, ", ") + ".",
		Do:    func(ctx context.Context) error { return p.switchOn(ctx, names) },
	}}
}

// switchOn tries every machine, because a majority is enough. A dismissed one that cannot start, as in a lost zone, must not
// hold up its own destruction.
func (p *driver) switchOn(ctx context.Context, names []string) error {
	seen, err := p.freshState(ctx, p.run)
	if err != nil {
		return err
	}
	var failures []error
	var dismissed []Machine
	for _, m := range seen.machines {
		if !m.Stopped || !slices.Contains(names, m.Name) {
			continue
		}
		err := p.start(ctx, m)
		switch {
		case err != nil && m.Dismissed:
			p.run.Say("warning: " + hints.Render(err))
		case err != nil:
			failures = append(failures, hints.With(err, p.run.ReplaceHint(m.Name)))
		case m.Dismissed:
			dismissed = append(dismissed, m)
		}
	}
	p.forget()
	if len(failures) == 0 && len(dismissed) > 0 && p.view.Serves() {
		p.awaitAnswers(ctx, dismissed)
	}
	return cmp.Or(ctx.Err(), errors.Join(failures...))
}

func (p *driver) start(ctx context.Context, m Machine) error {
	if err := p.account.Start(ctx, m); err != nil {
		return fmt.Errorf("switch on %s: %w", m.Name, err)
	}
	return nil
}

// awaitAnswers gives machines the time to boot, so that the guard can ask their nodes before it destroys them.
func (p *driver) awaitAnswers(ctx context.Context, machines []Machine) {
	err := p.run.Retry(ctx, wait.Every(pace).For(min(p.run.Options.Timeout, bootTime)), func() error {
		v, err := p.run.Observe(ctx)
		if err != nil {
			return err
		}
		for _, m := range machines {
			n := v.NodeAt(m.Address)
			if n.Node != nil && !n.Answers() {
				return fmt.Errorf("%s does not answer", m.Name)
			}
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		p.run.Say("warning: " + hints.Render(err))
	}
}
