package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// This file upgrades and reloads nodes with package nodeops, which changes one at a time.

func (u *up) runner() nodeops.Runner {
	r := nodeops.NewRunner(u.Options.Timeout, u.Say)
	r.Directory = hints.Quote(string(u.Dir))
	return r
}

func (u *up) upgradeNodes(ctx context.Context, request nodeops.Upgrade) error {
	var outdated []clusterdir.Node
	return u.retryWhileBusy(ctx, func() error {
		v, err := u.observeAfterBusy(ctx, outdated)
		if err != nil {
			return err
		}
		outdated = comparison.WithOtherImage(u.Run, v, u.Image)
		if len(outdated) == 0 {
			return nil
		}
		request.RiskQuorum = u.cannotSpareNode(v)
		changes, err := u.runner().Upgrade(ctx, clusterdir.Clients(outdated), request)
		if err != nil {
			return err
		}
		return u.finishChanges(ctx, outdated, changes)
	})
}

// observeAfterBusy waits for the nodes of an earlier attempt. The one that was busy may be rebooting, and no other node
// may get the image before its server has started with it.
func (u *up) observeAfterBusy(ctx context.Context, earlier []clusterdir.Node) (clusterdir.View, error) {
	if len(earlier) == 0 {
		return u.unsealer.observe(ctx)
	}
	return u.await(ctx, func(v clusterdir.View) []string { return notBackYet(v, earlier) })
}

func notBackYet(v clusterdir.View, earlier []clusterdir.Node) []string {
	var reasons []string
	for _, before := range earlier {
		now := v.NodeAt(before.Host())
		serverIsDown := now.Is(operator.ServerDown) || now.Is(operator.ServerUnknown)
		switch {
		case !now.Answers():
			reasons = append(reasons, before.Name+": the node has not answered since its upgrade began")
		case serverIsDown && now.RootHash() != before.RootHash():
			reasons = append(reasons, before.Name+": the server has not started with the new image")
		}
	}
	return reasons
}

func (u *up) reload(ctx context.Context) error {
	failure := u.retryWhileBusy(ctx, func() error { return u.reloadOutdated(ctx) })
	if !hasCode(failure, operator.Refused) {
		return failure
	}
	return u.unlessHoldersAreDue(ctx, failure)
}

// unlessHoldersAreDue turns a failure into a task for the key holders if a server is sealed. No server restarts while the
// quorum lacks a sealed one, such as the last server of an interrupted run.
func (u *up) unlessHoldersAreDue(ctx context.Context, failure error) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return failure
	}
	if pending := u.checkUnsealed(v); pending != nil {
		u.Say(hints.Render(failure))
		return pending
	}
	return failure
}

func (u *up) reloadOutdated(ctx context.Context) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	outdated, err := comparison.WithOtherConfig(ctx, u.Run, v)
	if err != nil || len(outdated) == 0 {
		return err
	}
	due, err := comparison.CompareInForce(ctx, u.Run, v, outdated)
	if err != nil {
		return err
	}
	if len(due.Revocations) > 0 {
		u.Say("A node has a revocation that the plan did not know, so the reload waits for the next plan.")
		return nil
	}
	request := nodeops.Reload{RiskQuorum: u.cannotSpareNode(v), ContentFor: map[*nodeclient.Node][]byte{},
		CredentialsFor: map[*nodeclient.Node]credential.Request{}}
	for _, n := range outdated {
		request.CredentialsFor[n.Node], err = credentialRequest(u.Run, n, due)
		if err != nil {
			return err
		}
		file, err := u.writeNodeConfig(ctx, n)
		if err != nil {
			return err
		}
		request.ContentFor[n.Node], err = nodeops.ReadNodeConfig(file)
		if err != nil {
			return err
		}
	}
	changes, err := u.runner().Reload(ctx, clusterdir.Clients(outdated), request)
	if err != nil {
		return err
	}
	return u.finishChanges(ctx, outdated, changes)
}

// retryWhileBusy repeats an attempt while a node is still running the operation of an interrupted run.
func (u *up) retryWhileBusy(ctx context.Context, attempt func() error) error {
	var err error
	for range wait.Every(2 * pace).For(u.Options.Timeout).Attempts(ctx) {
		err = attempt()
		if !hasCode(err, operator.Busy) {
			return err
		}
		u.SayOnce("waiting: " + operator.ErrorOf(err).Message)
	}
	return cmp.Or(ctx.Err(), err)
}

func hasCode(err error, code operator.Code) bool {
	return err != nil && operator.ErrorOf(err).Code == code
}

// finishChanges shows the results, and waits until each node that has served before does so again. Package nodeops does
// not wait for the key holders of the last node.
func (u *up) finishChanges(ctx context.Context, before []clusterdir.Node, changes []nodeops.Change) error {
	var failures []error
	for _, c := range changes {
		switch {
		case c.Err == nil:
			u.Say(c.Node.Address + ": " + c.Result.Summary)
		case !errors.Is(c.Err, nodeclient.ErrSkipped):
			failures = append(failures, fmt.Errorf("%s: %w", c.Node.Address, c.Err))
		}
	}
	if len(failures) > 0 {
		return errors.Join(failures...)
	}
	for _, n := range before {
		servesAgain := slices.ContainsFunc(changes, func(c nodeops.Change) bool { return c.Node == n.Node && c.Result.Condition.Serves() })
		if servesAgain || !n.Serves() {
			continue
		}
		if err := u.awaitService(ctx, n); err != nil {
			return err
		}
	}
	return nil
}
