package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

func (o *operation) done(did string)   { o.call.Progress("%s", did) }
func (o *operation) waiting(why error) { o.call.Progress("waiting: %s", operator.ErrorOf(why).Message) }

// permit checks the role for the parameters of a stop.
func (o *operation) permit(p messages.StopParameters) error {
	if p.RiskQuorum || len(p.Witnesses) > 0 || p.Restored != "" {
		return o.adminOnly("stop a server without the cluster's consent")
	}
	return nil
}

// stop stops the server. It outlasts the context, which may be that of the cluster's lock.
func (n *Node) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.Limits.Back)
	defer cancel()
	if n.has(node.RecoveryModePath) {
		if err := n.Units.Stop(ctx, n.Server.RecoveryUnit()); err != nil {
			return err
		}
	}
	if err := n.Units.Stop(ctx, n.Server.Unit); err != nil {
		return err
	}
	// The units do this too, but not if an operation has ended before it could start them.
	return errors.Join(n.closeGenerateRoot(), n.remove(node.RecoveryModePath, node.GenerateRootPath))
}

func (n *Node) start(ctx context.Context) error {
	if err := n.Units.Run(ctx, n.Server.Unit); err != nil {
		return hints.With(err, "imagebuild node status shows whether the gate is closed, and imagebuild node logs shows why")
	}
	if !n.isSealHeld() {
		return nil
	}
	if running, _ := n.Units.Running(ctx, n.Server.Unit); !running { // For systemd, a skipped start is a success.
		return sealHeldError()
	}
	return nil
}

// checkKeys refuses to stop a server that is unsealed after a torn rekey. A server whose data cannot be read may be
// stopped, because a restart may be the remedy for that.
func (o *operation) checkKeys(ctx context.Context) error {
	data, err := o.Data(ctx, raftdata.Request{Step: raftdata.ReadKeys})
	if err != nil {
		o.call.Log.Warn("cannot check for a torn rekey", "error", err)
		return nil
	}
	torn := data.Keys.Tear.CheckStop()
	if torn != nil && o.mayBeUnsealed(ctx) {
		return refused(torn)
	}
	return nil
}

func (n *Node) mayBeUnsealed(ctx context.Context) bool {
	own := n.look(ctx)
	if own.Condition == cluster.Down { // It may only be slow.
		running, _ := n.Units.Running(ctx, n.Server.Unit)
		return running
	}
	return own.Condition.Serves() || own.Condition == cluster.Leaderless || own.LostByStop
}

// pause stops the server when the cluster can lose it, and its seal would unseal it again. If the error has the code Refused,
// the server is untouched.
func (o *operation) pause(ctx context.Context, does string, p messages.StopParameters) (resume func(), err error) {
	if err := o.checkSeal(ctx); err != nil {
		return nil, err
	}
	return o.pauseDespiteSeal(ctx, does, p)
}

func (o *operation) pauseDespiteSeal(ctx context.Context, does string, p messages.StopParameters) (resume func(), err error) {
	stopping := false
	stop := func(ctx context.Context) error {
		stopping = true
		o.call.Progress("stopping %s", o.Server.Name)
		return o.stop(ctx)
	}
	running, err := o.Units.Running(ctx, o.Server.Unit)
	if err != nil {
		return nil, refused(err)
	}
	j, unconfigured := o.Joiner()
	if !running || unconfigured != nil && p.RiskQuorum {
		return func() {}, o.stop(ctx)
	}
	if unconfigured != nil {
		return nil, refused(unconfigured)
	}
	if err := o.checkKeys(ctx); err != nil {
		return nil, err
	}
	switch own := j.LocalState(ctx); {
	case own.LostByStop && !p.RiskQuorum:
		return nil, operator.Errorf(operator.Refused,
			"when the other members have a leader, run imagebuild node reset for it instead: see imagebuild help known-issues",
			"%s", messages.LostByStopReason)
	case own.LostByStop:
		o.call.Progress("%s", messages.LostByStopReason)
	case own.Seal == "shamir" && own.Condition.Serves() && !unsealstate.Of(o.Root).IsReady():
		o.call.Progress("the seal is Shamir, so the key holders must unseal this node afterwards")
	}
	if p.RiskQuorum {
		o.call.Progress("the quorum is not checked")
		if did, err := j.Leave(ctx); err == nil {
			o.done(did)
		}
		return func() {}, stop(ctx)
	}
	how := cluster.Pause{Does: does, Wait: o.Limits.Quorum, Done: o.done, Waiting: o.waiting}
	if data, err := o.inspect(ctx); err == nil {
		how.Members = addresses(data)
		othersAreQuorum := func(counts func(raftdata.Peer) bool) bool {
			return data.Quorum(func(id string) bool { return id != j.Identity.NodeID && counts(data.Member(id)) })
		}
		how.Witnessed = othersAreQuorum(func(m raftdata.Peer) bool { return slices.Contains(p.Witnesses, m.ID) })
		how.Enough = func(serving []string) bool {
			return othersAreQuorum(func(m raftdata.Peer) bool { return slices.Contains(serving, m.Address) })
		}
		if len(data.Members) == 1 {
			how.Wait = 0 // waiting cannot help
		}
	}
	resume, err = j.Pause(ctx, how, stop)
	if refusal, ok := errors.AsType[*cluster.Refusal](err); ok && refusal.Kind == cluster.ByQuorum {
		err = errors.New(refusal.Reason) // its hint is for a retirement
	}
	if err != nil && !stopping {
		err = refused(hints.With(err, "try again when the other voters are healthy, or accept an outage with "+o.command()+" --risk-quorum"))
	}
	return resume, err
}

// command returns the command that requests this operation. The client may be another one, which lacks its flags.
func (o *operation) command() string {
	if o.call.Operation == operator.Recover { // Its other actions do not ask the cluster.
		return "imagebuild node recover generate-root"
	}
	return "imagebuild node " + o.call.Operation
}

// await returns the condition of the server when it is final, or when the time is over.
func (n *Node) await(ctx context.Context, limit time.Duration, final func(cluster.Condition) bool) cluster.Condition {
	j, err := n.Joiner()
	if err != nil {
		return cluster.Down
	}
	var now cluster.Condition
	for range wait.Every(n.Limits.Pace).For(limit).Attempts(ctx) {
		now = j.LocalState(ctx).Condition
		if final(now) {
			break
		}
	}
	return now
}

// awaitBack waits until a server that has started is as well as it was before. One that waits for key holders is.
func (n *Node) awaitBack(ctx context.Context, before cluster.Condition) error {
	back := func(now cluster.Condition) bool {
		switch {
		case now.Serves(), now == cluster.AwaitsKeys:
			return true
		case before == cluster.Leaderless:
			return now == before
		}
		return !before.Serves() && now != cluster.Down
	}
	if now := n.await(ctx, n.Limits.Back, back); !back(now) {
		return hints.With(fmt.Errorf("the server was %s before, and is %s after %s", before.InWords(), now.InWords(), n.Limits.Back),
			"imagebuild node logs shows the server's log")
	}
	return nil
}

// cycle restarts the server within the quorum. start starts it.
func (o *operation) cycle(ctx context.Context, p messages.StopParameters, start func(context.Context) error) error {
	return o.cycleWith(ctx, o.pause, p, start)
}

type pauser func(ctx context.Context, does string, p messages.StopParameters) (resume func(), err error)

func (o *operation) cycleWith(ctx context.Context, pause pauser, p messages.StopParameters, start func(context.Context) error) error {
	before := o.look(ctx).Condition
	resume, err := pause(ctx, "restarting", p)
	if err != nil {
		return err
	}
	o.call.Progress("starting %s", o.Server.Name)
	if err := start(ctx); err != nil {
		return err
	}
	if err := o.awaitBack(ctx, before); err != nil {
		return err
	}
	if o.look(ctx).Condition.Serves() {
		resume()
	}
	return nil
}

// notHeld refuses an operation that would start a server which a mark keeps down.
func (n *Node) notHeld() error {
	if err := n.gateNotHeld(); err != nil {
		return err
	}
	if n.isSealHeld() {
		return sealHeldError()
	}
	return nil
}

// gateNotHeld is [Node.notHeld] for the marks that close the gate.
func (n *Node) gateNotHeld() error {
	switch {
	case n.has(node.ResetPath):
		return operator.Errorf(operator.Refused, "run imagebuild node reset again", "a reset of this node has not finished")
	case n.has(node.HeldPath):
		return operator.Errorf(operator.Refused, "run imagebuild node recover for all members, which finishes the recovery",
			"a recovery keeps this node's server down")
	}
	return nil
}

func (o *operation) restart(ctx context.Context, p messages.StopParameters) (string, error) {
	if err := errors.Join(o.permit(p), o.gateNotHeld()); err != nil {
		return "", err
	}
	if err := o.notInRecoveryMode(); err != nil {
		return "", err
	}
	if p.Restored != "" {
		if err := cluster.ExpectCluster(o.path(cluster.DefaultStateDir), o.call.Node.NodeID, p.Restored); err != nil {
			return "", err
		}
	}
	if o.isSealHeld() {
		return o.liftSeal(ctx, p)
	}
	return "restarted " + o.Server.Name, o.cycle(ctx, p, o.start)
}

// stopForGood ends the audit log of a machine whose destruction the admin's command has already checked. It leaves the
// gate open, so that a restart or a reboot brings the server back if that destruction is given up.
func (o *operation) stopForGood(ctx context.Context, _ struct{}) (string, error) {
	return "stopped " + o.Server.Name, o.stop(ctx)
}

// notInRecoveryMode keeps an operator from ending the work of an admin and the key holders.
func (o *operation) notInRecoveryMode() error {
	if o.has(node.RecoveryModePath) {
		return o.adminOnly("end the recovery mode")
	}
	return nil
}

// reboot stops the server itself, because the cluster's lock may expire before a shutdown gets that far.
func (o *operation) reboot(ctx context.Context, p messages.StopParameters) (string, error) {
	if err := errors.Join(o.permit(p), o.notInRecoveryMode()); err != nil {
		return "", err
	}
	if _, err := o.pause(ctx, rebooting, p); err != nil {
		return "", err
	}
	if err := o.finishAndReboot(ctx); err != nil {
		return "", errors.Join(err, o.start(ctx))
	}
	return rebooting, nil
}

const rebooting = "rebooting"

// finishAndReboot answers the client first, because the reboot ends the connection.
func (o *operation) finishAndReboot(ctx context.Context) error {
	_ = o.call.Finish(messages.Outcome{NodeID: o.call.Node.NodeID, Condition: cluster.Down, Summary: rebooting})
	return o.Units.Reboot(ctx)
}
