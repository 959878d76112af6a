package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/preflight"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

func (p *driver) check(ctx context.Context, destroys bool) error {
	if p.seen.offline != nil {
		return p.seen.offline
	}
	if err := p.checkNoRefresh(ctx); err != nil {
		return err
	}
	p.run.Say("Checking the account, the network and " + RootFile + ".")
	problems := []error{p.checkAccount(ctx), p.checkNetworks(ctx), p.checkRoot(ctx)}
	mayRollOut := p.view.Serves() && (p.configMayChange() || p.seen.Applied.RootHash != p.wanted.RootHash)
	if mayRollOut || destroys {
		problems = append(problems, p.checkProgram())
	}
	return errors.Join(problems...)
}

func (p *driver) checkRoot(ctx context.Context) error {
	if err := p.terraform.validate(ctx, p.root); err != nil {
		return err
	}
	return p.checkFirstNodeConfig(ctx)
}

// checkAccount fails only if an image or a machine is sure to be added. A full quota must not prevent a group from
// shrinking, a machine from being destroyed and replaced, or a change of the root that may need no new machine.
func (p *driver) checkAccount(ctx context.Context) error {
	needsRoom := p.publishes() || p.grows()
	shrinks := p.seen.size() > p.wanted.Size
	mayNeedRoom := p.configMayChange() && !shrinks
	if !needsRoom && !mayNeedRoom {
		return nil
	}
	err := p.examineAccount(ctx)
	if err == nil || needsRoom || ctx.Err() != nil {
		return err
	}
	p.run.Say("warning: applying the change or starting a further machine may fail: " + hints.Render(err))
	return nil
}

func (p *driver) examineAccount(ctx context.Context) error {
	read := slices.Collect(maps.Keys(account.Defaults(p.cloud.Check.New())))
	for _, name := range p.root.computedAmong(read) {
		p.warnUnchecked(name, "only Terraform can evaluate it, so the check of the account assumes its default")
	}
	store, _ := p.root.values[p.cloud.StoreArgument].(string) // Open has checked it.
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	report, err := p.cloud.Check.Check(ctx, account.Options{
		Scope:        account.Scope{Publish: p.publishes(), Cluster: true},
		Variables:    account.Variables{Files: p.root.values},
		Further:      p.cloud.Permissions,
		Store:        store,
		CreatesStore: p.lacksStore(),
	})
	if err != nil {
		return fmt.Errorf("%s: %w", p.dir.Path(RootFile), err)
	}
	var failures []error
	for _, f := range report.Findings {
		switch f.Outcome {
		case preflight.Fail:
			failures = append(failures, hints.With(fmt.Errorf("%s: %s", f.Check, f.Detail), f.Remedy))
		case preflight.Unknown:
			p.warnUnchecked(f.Check, f.Detail)
		}
	}
	return errors.Join(failures...)
}

func (p *driver) warnUnchecked(what, why string) {
	p.run.Say("warning: not checked: " + what + ": " + why)
}

func (s *Provider) checkProgram() error {
	for _, program := range []string{"sh", s.cloud.Program} {
		if _, err := exec.LookPath(program); err != nil {
			return hints.With(fmt.Errorf("the module's scripts for replacing machines need the program %s", program), "install it")
		}
	}
	return nil
}
