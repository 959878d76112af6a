package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/preflight"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// attachCheck gives the check of all steps to the first one, so that each problem is reported once.
func (p *planner) attachCheck(work *clusterdir.Work) {
	if len(work.Revive) > 0 {
		work.Revive[0].Check = func(context.Context) error { return p.seen.offline }
	}
	mayRollOut := p.view.Serves() && (work.ConfigMayChange || p.seen.Applied.RootHash != p.wanted.RootHash)
	destroys := len(p.wished()) > 0 || len(p.seen.machines) > p.wanted.Size || len(p.spreadSteps()) > 0
	for _, steps := range [][]clusterdir.Step{work.Prepare, work.Add, work.Remove} {
		if len(steps) > 0 {
			steps[0].Check = func(ctx context.Context) error { return p.check(ctx, mayRollOut || destroys) }
			return
		}
	}
}

func (p *planner) check(ctx context.Context, runsScripts bool) error {
	if p.seen.offline != nil {
		return p.seen.offline
	}
	p.run.Say("Checking the account, the network and " + RootFile + ".")
	problems := []error{p.checkAccount(ctx), p.checkNetworks(ctx), p.terraform.validate(ctx, p.root)}
	if runsScripts {
		problems = append(problems, p.checkProgram())
	}
	return errors.Join(problems...)
}

// checkAccount is left out when nothing is created, so that a full quota cannot keep a cluster from shrinking.
func (p *planner) checkAccount(ctx context.Context) error {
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
