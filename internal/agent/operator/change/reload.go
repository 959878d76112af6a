package change

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// reloading is one reload. Until its trial is accepted, a boot uses the previous node.hcl: see [configure.Trial].
type reloading struct {
	*operation
	messages.ReloadParameters
	before baseline
	trial  *configure.Trial

	sealBefore  sealhealth.Settings
	repairsSeal bool // the seal has failed with sealBefore

	summary          string
	warnings         []string // for a reload that is kept
	started          bool     // the server was stopped or started for the new node.hcl
	helpersRestarted bool
	resume           func() // releases the cluster's lock; nil unless the server was stopped for a change of the network

	newCredentials, usedCredentials []string // see [configure.Trial.NewCredentials]
	checkedCredentials              []string // see [configure.Trial.CheckedCredentials]
	triedFamilies                   []string // of the credentials that tryCredentials has used
}

// reload tries a node.hcl, and keeps it if new connections prove it.
func (o *operation) reload(ctx context.Context, p messages.ReloadParameters) (string, error) {
	if err := o.permitReload(p); err != nil {
		return "", err
	}
	before, err := o.observe(ctx, p)
	if err != nil {
		return "", refused(err)
	}
	trial, err := configure.BeginTrial(o.Root, p.Content, p.Forget)
	if err != nil {
		return "", refused(err)
	}
	trial.Token = cmp.Or(p.Move, trial.Token)
	r := &reloading{operation: o, ReloadParameters: p, before: before, trial: trial, sealBefore: sealhealth.ReadSettings(o.Root)}
	err = o.steps(
		step{"record the trial", func() error { return errors.Join(trial.Require(o.terms(p, before)), trial.Send(p.Credentials)) }},
		step{"stop the server for the new network", func() error { return r.stopForNetwork(ctx) }},
		step{"configure the node", func() error { return o.configure(ctx) }},
		step{"check the node's address", func() error { return o.keepsOwnAddress(before) }},
		step{"try the credentials", func() error { return r.tryCredentials(ctx) }},
		step{"check the audit devices", func() error { return r.checkAudit(ctx) }},
		step{"apply the change", func() error { return r.apply(ctx) }},
		step{"prove the change", func() error { return o.prove(ctx, p, trial, before) }},
		step{"restart the agent", func() error { return r.updateHelpers(ctx) }},
	)
	warnings := trial.Warnings()
	if err == nil {
		err = trial.Accept()
	}
	if err != nil {
		failure := operator.ErrorOf(r.fail(context.WithoutCancel(ctx), err))
		failure.Message = withWarnings(failure.Message, warnings.IfFailed)
		return "", failure
	}
	r.describeCredentials(ctx)
	r.summary = withWarnings(r.summary, slices.Concat(warnings.IfAccepted, r.warnings))
	return r.result(ctx)
}

func withWarnings(message string, warnings []string) string {
	for _, warning := range warnings {
		message += "; warning: " + warning
	}
	return message
}

func (o *operation) permitReload(p messages.ReloadParameters) error {
	if err := errors.Join(o.permit(p.StopParameters), o.notInRecoveryMode()); err != nil {
		return err
	}
	if p.Content != nil || p.Forget {
		// node.hcl names the operators' CA, the seal, and the recipients of backups and logs.
		return o.adminOnly("replace the node.hcl of the node's source")
	}
	if !p.Credentials.IsZero() {
		return o.adminOnly("change credentials")
	}
	if p.NoProof {
		return o.adminOnly("keep a change without its proof")
	}
	return nil
}

// stopForNetwork asks the cluster before the node may lose its connections, which no other reload interrupts.
func (r *reloading) stopForNetwork(ctx context.Context) error {
	mayLoseConnections := r.Move != "" || r.trial.ChangesInterfaces()
	if !mayLoseConnections {
		return nil
	}
	resume, err := r.pause(ctx, "restarting", r.StopParameters)
	r.started = err == nil || operator.ErrorOf(err).Code != operator.Refused
	r.resume = resume
	return err
}

// startInNewNetwork follows [reloading.stopForNetwork].
func (r *reloading) startInNewNetwork(ctx context.Context) error {
	r.call.Progress("starting %s", r.Server.Name)
	if err := r.start(ctx); err != nil {
		return err
	}
	if err := r.awaitBack(ctx, r.before.condition); err != nil {
		return err
	}
	if r.look(ctx).Condition.Serves() {
		r.resume()
	}
	return nil
}

// configure runs hostcheck configure again.
func (n *Node) configure(ctx context.Context) error {
	if err := n.Units.Stop(ctx, configureUnit); err != nil {
		return err
	}
	return n.awaitConfigure(ctx)
}

// awaitConfigure returns the result of hostcheck configure, which it starts unless it runs or has succeeded.
func (n *Node) awaitConfigure(ctx context.Context) error {
	err := n.Units.Run(ctx, configureUnit)
	if record, _ := os.ReadFile(n.path(check.ConfigureErrorPath)); err != nil && len(record) > 0 {
		failure := check.DecodeConfigureFailure(record)
		err = hints.With(hints.With(errors.New(failure.Message), failure.Hint), "imagebuild node logs --unit "+configureUnit+" shows more")
	}
	return err
}

// changed reports whether the node uses another node.hcl than before.
func (r *reloading) changed() bool {
	document, _ := configure.Current(r.Root)
	return !bytes.Equal(document, r.trial.Previous)
}

// apply makes the server use what configure has written.
func (r *reloading) apply(ctx context.Context) error {
	r.summary = "node.hcl is unchanged"
	if r.changed() {
		r.summary = "applied the new node.hcl"
	}
	running, err := r.Units.Running(ctx, r.Server.Unit)
	if err != nil {
		return err
	}
	if err := r.signal(ctx); err != nil {
		return err
	}
	_, fingerprint := configure.Current(r.Root)
	needsRestart := fingerprint != r.trial.Fingerprint || r.has(node.GenerateRootPath) || r.credentialsNeedRestart()
	switch {
	case r.Move != "":
		r.summary += ", and stopped " + r.Server.Name
	case r.isSealHeld():
		r.summary += "; the server is held, and gets its new settings when imagebuild node restart lifts the seal"
	case r.gateNotHeld() != nil:
		r.summary += "; the server is held down"
	case !running && r.before.condition == cluster.Down:
		// A server that was down before is no evidence against the new file, which may be one of several fixes.
		r.started = true
		if r.start(ctx) != nil {
			r.summary += "; the server still does not start"
		}
	case r.resume != nil:
		r.summary += ", and restarted " + r.Server.Name
		err = r.startInNewNetwork(ctx)
	case needsRestart:
		r.summary += ", and restarted " + r.Server.Name
		err = r.restartServer(ctx)
		r.started = err == nil || operator.ErrorOf(err).Code != operator.Refused
	case r.changed() && r.before.condition.Serves():
		r.call.Progress("the server needs no restart")
		r.settle(ctx)
		err = r.awaitBack(ctx, r.before.condition)
	}
	return err
}

// settle returns when the condition of the server shows whether it is still in contact with its cluster.
func (r *reloading) settle(ctx context.Context) {
	j, err := r.Joiner()
	hasTakenSignal := err == nil && r.awaitCertificate(ctx, j, r.Limits.Settle) == nil
	if hasTakenSignal && j.StoresWrite(ctx) {
		return
	}
	r.call.Progress("the server has not proven its contact by a write; watching it for %s", r.Limits.Settle)
	r.await(ctx, r.Limits.Settle, func(now cluster.Condition) bool { return !now.Serves() })
}

// signal has a running server read its certificate again.
func (n *Node) signal(ctx context.Context) error {
	if n.has(node.GenerateRootPath) {
		return nil // A signal would end the exception for generate-root, which the report would go on to show.
	}
	return n.Units.Reload(ctx, n.Server.Unit)
}

// updateHelpers restarts the other services if they have something new to read.
func (r *reloading) updateHelpers(ctx context.Context) error {
	newCertificate := !bytes.Equal(r.certificate(), r.before.certificate)
	if !r.changed() && !newCertificate && len(r.newCredentials) == 0 {
		return nil
	}
	r.helpersRestarted = true
	return r.restartHelpers(ctx)
}

// restoreHelpers restarts the other services if they have read the node.hcl or the credentials of the trial.
func (r *reloading) restoreHelpers(ctx context.Context) error {
	if !r.helpersRestarted {
		return nil
	}
	return r.restartHelpers(ctx)
}

// restartHelpers restarts the services that read their part of node.hcl only when they start.
func (n *Node) restartHelpers(ctx context.Context) error {
	if ships, _ := n.Units.Running(ctx, shipUnit); ships {
		if err := n.Units.Restart(ctx, shipUnit); err != nil {
			return err
		}
	}
	return n.Units.Restart(ctx, agentUnit)
}

// result describes a reload that was kept.
func (r *reloading) result(ctx context.Context) (string, error) {
	// A newer client goes on to the other nodes, which this server may need, and fails at the end.
	clientWaitsForServer := r.Confirm || r.NoProof
	if !clientWaitsForServer && r.look(ctx).Condition == cluster.Down {
		return "", hints.With(fmt.Errorf("the node has kept the reload, but its server is down: %s", r.summary),
			"imagebuild node status and imagebuild node logs show why")
	}
	return r.summary, nil
}

// fail returns to the previous node.hcl, and describes the outcome of a reload that has failed with cause.
func (r *reloading) fail(ctx context.Context, cause error) error {
	if r.trial.Previous == nil {
		err := errors.Join(cause, r.trial.End())
		if !r.Credentials.IsZero() {
			_ = r.configure(ctx) // It withdraws the values, and then fails as it did before the reload.
		}
		return err
	}
	r.call.Progress("returning to the previous node.hcl")
	if failure := r.revert(ctx); failure != nil {
		return hints.With(fmt.Errorf("%w\nthe return to the previous node.hcl has failed too: %w", cause, failure),
			"reload the node again, or reboot it")
	}
	e := operator.ErrorOf(cause)
	previous := "node.hcl"
	if !r.Credentials.IsZero() {
		previous += " and credentials"
	}
	e.Message = "the node has returned to the previous " + previous + ": " + e.Message
	return e
}

// revert ends the trial once the server is as before. If an earlier step fails, the next reload finds the trial,
// and restarts the server.
func (r *reloading) revert(ctx context.Context) error {
	return r.steps(
		step{"record the return", r.trial.Revert},
		step{"configure the node as before", func() error { return r.configure(ctx) }},
		step{"restore the server's certificate", func() error { return r.signal(ctx) }},
		step{"restore the server's configuration", func() error { return r.restartAgain(ctx) }},
		step{"end the trial", r.trial.End},
		step{"restart the agent as before", func() error { return r.restoreHelpers(ctx) }},
	)
}

// restartAgain restarts a server that has read the configuration of the trial.
func (r *reloading) restartAgain(ctx context.Context) error {
	if !r.started {
		return nil
	}
	if r.repairsSeal && r.mayBeUnsealed(ctx) {
		return errOnlyNewSealWorks
	}
	if r.look(ctx).Condition.Serves() {
		// The cluster counts on it again, and its lock has been released.
		return r.cycle(ctx, r.StopParameters, r.start)
	}
	if err := r.stop(ctx); err != nil {
		return err
	}
	err := r.start(ctx)
	if r.before.condition == cluster.Down {
		return nil // It is as it was, even if it does not start.
	}
	if othersMayHaveMoved := r.Move != ""; err != nil || othersMayHaveMoved {
		return err
	}
	return r.awaitBack(ctx, r.before.condition)
}
