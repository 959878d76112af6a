package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/preflight"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

func (p *driver) check(ctx context.Context, destroys bool) error {
	if p.seen.offline != nil {
		return p.seen.offline
	}
	p.run.Say("Checking the account, the network and " + RootFile + ".")
	problems := []error{p.checkAccount(ctx), p.checkNetworks(ctx), p.terraform.validate(ctx, p.root)}
	mayRollOut := p.view.Serves() && (p.configMayChange() || p.seen.Applied.RootHash != p.wanted.RootHash)
	if mayRollOut || destroys {
		problems = append(problems, p.checkProgram())
	}
	return errors.Join(problems...)
}

// checkAccount is left out when nothing is created, so that a full quota cannot keep a cluster from shrinking.
func (p *driver) checkAccount(ctx context.Context) error {
	if !p.publishes() && !p.grows() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	report, err := p.cloud.Check.Check(ctx, account.Options{
		Scope:     account.Scope{Publish: p.publishes(), Cluster: true},
		Variables: account.Variables{Files: p.root.values},
		Further:   p.cloud.Permissions,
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
			p.run.Say(fmt.Sprintf("warning: not checked: %s: %s", f.Check, f.Detail))
		}
	}
	return errors.Join(failures...)
}

func (s *Provider) checkProgram() error {
	for _, program := range []string{"sh", s.cloud.Program} {
		if _, err := exec.LookPath(program); err != nil {
			return hints.With(fmt.Errorf("the module's scripts for replacing machines need the program %s", program), "install it")
		}
	}
	return nil
}
