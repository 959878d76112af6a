package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/vault"
)

// This file renews login roles that have expired. The server then accepts nothing but a root token, which only the key
// holders can approve. Each step finds out how far an earlier run has come.

func (u *up) planLogins(ctx context.Context, v clusterdir.View) (*plan, error) {
	if !u.hasUntriedLogins() || !v.IsEstablished() || v.Tear().CheckStop() != nil {
		return nil, nil
	}
	warnings := restartWarnings(u.Run, false)
	if lockout.LoginsHaveExpired(ctx, u.Run, v) {
		return u.planExpiredLogins(ctx, v, warnings)
	}
	open := v.Select(clusterdir.Node.AllowsGenerateRoot)
	if len(open) == 0 || !u.canLogIn(ctx, v) {
		return nil, nil
	}
	return u.planAlone(v, []clusterdir.Step{{Title: comparison.DescribeRestart(open), Do: u.closeGenerateRoot}}, warnings...)
}

// planExpiredLogins restarts no server before the key holders can reach it. Their certificates have ended with the CAs.
func (u *up) planExpiredLogins(ctx context.Context, v clusterdir.View, warnings []string) (*plan, error) {
	renewals, err := keys.PlanHolderRenewals(u.Run)
	if err != nil {
		return nil, err
	}
	if len(renewals) > 0 {
		u.renewedHolders = true
		return u.planAlone(v, renewals, commitWarning(u.Dir)...)
	}
	if u.renewedHolders {
		handOver := clusterdir.Task{Text: "The key holders need the renewed " + string(u.Dir) + ", because they must approve a root token."}
		return nil, &clusterdir.Pending{Tasks: slices.Concat(worktree.Tasks(ctx, u.Dir), []clusterdir.Task{handOver, u.againTask()})}
	}
	return u.planAlone(v, []clusterdir.Step{{Title: comparison.ExpiredLogins, Do: u.renewLogins}}, warnings...)
}

func (u *up) canLogIn(ctx context.Context, v clusterdir.View) bool {
	login, err := u.Access.Login(ctx, v, clusterdir.AdminLogin)
	if err == nil {
		login.Close()
	}
	return err == nil
}

// mayInterrupt includes the first node of a restore, which no other can join before the roles work.
func (u *up) mayInterrupt(v clusterdir.View) bool {
	record, _ := u.Dir.Record() // The next plan reports a damaged file.
	isAloneAfterRestore := record.Restore != clusterdir.Restore{} && len(v.Select(clusterdir.Node.Serves)) == 1
	return isAloneAfterRestore || u.cannotSpareNode(v)
}

func (u *up) renewLogins(ctx context.Context) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	person := shares.NewHolder(u.Run, v.Session)
	defer person.Close()
	err = u.useRootToken(ctx, v, person)
	if !errors.Is(err, errNoRootToken) {
		return err
	}
	v, err = u.openGenerateRoot(ctx, v)
	if err != nil {
		return err
	}
	if err := u.generateRoot(ctx, person); err != nil {
		return err
	}
	return u.useRootToken(ctx, v, person)
}

// openGenerateRoot restarts all servers that serve, because any of them may become the active one.
func (u *up) openGenerateRoot(ctx context.Context, v clusterdir.View) (clusterdir.View, error) {
	closed := v.Select(func(n clusterdir.Node) bool { return n.Serves() && !n.AllowsGenerateRoot() })
	if len(closed) == 0 {
		return v, nil
	}
	changes, err := u.runner().PlanGenerateRoot(ctx, clusterdir.Clients(closed), u.mayInterrupt(v)).Apply(ctx)
	return u.afterRestarts(ctx, closed, changes, err)
}

func (u *up) closeGenerateRoot(ctx context.Context) error {
	v, err := u.unsealer.observe(ctx)
	if err != nil {
		return err
	}
	open := v.Select(clusterdir.Node.AllowsGenerateRoot)
	turn := nodeops.Turn{Operation: operator.Restart, RiskQuorum: u.mayInterrupt(v)}
	changes, err := u.runner().InTurn(ctx, clusterdir.Clients(open), turn)
	_, err = u.afterRestarts(ctx, open, changes, err)
	return err
}

// afterRestarts returns a view in which a node is active.
func (u *up) afterRestarts(ctx context.Context, nodes []clusterdir.Node, changes []nodeops.Change, failure error) (clusterdir.View, error) {
	if failure == nil {
		failure = u.finishChanges(ctx, nodes, changes)
	}
	if failure != nil {
		return clusterdir.View{}, u.unlessHoldersAreDue(ctx, failure)
	}
	return u.await(ctx, func(v clusterdir.View) []string {
		if slices.ContainsFunc(v.Nodes, clusterdir.Node.IsActive) {
			return nil
		}
		return []string{noneServes}
	})
}

// generateRoot returns [clusterdir.Pending] unless this person's share completes the approvals.
func (u *up) generateRoot(ctx context.Context, person *holder.Holder) error {
	name, _ := u.Access.Person()
	key, err := person.Identity.PublicKey()
	if err != nil {
		return err
	}
	owner := keyshares.Roster{Threshold: 1, Holders: []keyshares.Holder{{Name: name, Key: key}}}
	ceremony, err := person.Connect(ctx, keyshares.GenerateRoot)
	if err != nil {
		return err
	}
	if err := ceremony.Read(ctx); err != nil {
		return err
	}
	switch running := ceremony.Running; {
	case running == nil:
		err = ceremony.Start(ctx, owner)
	case running.Stage == keyshares.Foreign || !running.For.Equal(owner):
		err = running.InTheWay()
	}
	if err != nil {
		return err
	}
	err = ceremony.Prepare(ctx)
	if err == nil {
		err = ceremony.Approve(ctx)
	}
	if err != nil { // An admin need not be a key holder.
		u.Say("You have given no approval: " + hints.Line(err))
	}
	if err == nil && ceremony.Running.Stage == keyshares.Finished {
		return nil
	}
	approve := clusterdir.Task{Commands: []string{u.Dir.Command("generate-root approve")},
		Text: "The login roles have expired, and only a root token can renew them. More key holders must approve the token for " + name + "."}
	return &clusterdir.Pending{Tasks: []clusterdir.Task{approve, u.againTask()}}
}

var errNoRootToken = errors.New("the key holders have approved no root token for you")

// useRootToken revokes and deletes the token unless an error may pass, so that the holders need not approve again.
func (u *up) useRootToken(ctx context.Context, v clusterdir.View, person *holder.Holder) error {
	waiting, _ := holder.Outstanding(ctx, clusterdir.Clients(v.Select(clusterdir.Node.Answers))) // One node has the token.
	isRootToken := func(e keyshares.Envelope) bool { return e.Kind == keyshares.RootToken }
	waiting = slices.DeleteFunc(waiting, func(k holder.PendingShare) bool { return !isRootToken(k.Envelope) })
	_, notFetched := person.Fetch(ctx, waiting) // The background unsealer may have been quicker.
	envelope, token, err := person.Newest(isRootToken)
	if err != nil {
		return cmp.Or(notFetched, errNoRootToken)
	}
	server, err := u.Access.Server(v)
	if err != nil {
		return err
	}
	server.Token = string(token)
	api, _, err := server.Open()
	if err != nil {
		return err
	}
	client := vaultclient.NewClient(api, vaultclient.Options{Timeout: time.Minute, Retries: 2})
	if _, err := lockout.OwnAccessor(ctx, client.Read); vault.StatusCode(err) == http.StatusForbidden {
		return errNoRootToken // It is left from an earlier occasion.
	}
	failure := lockout.RenewRoles(ctx, u.Run, client.Do)
	if failure != nil && !errors.Is(failure, lockout.ErrRolesAreCurrent) {
		return failure
	}
	if err := client.Write(ctx, "auth/token/revoke-self", struct{}{}, nil); err != nil {
		return hints.With(fmt.Errorf("revoke the root token: %w", err), "see imagebuild help revoke-root-token")
	}
	if err := person.Folder.Remove(envelope); err != nil {
		return err
	}
	return failure
}
