package change

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/sealhold"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// checkSeal refuses to stop an unsealed server that its auto-unseal would leave sealed. Nobody can insist, because that server
// may have the last readable copy of the data.
func (o *operation) checkSeal(ctx context.Context) error {
	settings := sealhealth.ReadSettings(o.Root)
	j, unconfigured := o.Joiner()
	if settings.Type == "" || unconfigured != nil || !o.mayBeUnsealed(ctx) {
		return nil
	}
	data, _ := o.inspect(ctx) // The server names its active node too.
	failure, unknown := j.CheckSeal(ctx, addresses(data))
	state := &sealhealth.State{Type: settings.Type, Key: settings.Key, Failure: failure}
	if unknown != nil { // A restart may be the remedy for that, so only a known failure forbids it.
		o.call.Log.Warn("cannot check the seal", "error", unknown)
		state = sealhealth.Last(o.Root)
	}
	if state.Fails() {
		return operator.Errorf(operator.Refused, sealhealth.Remedy, "%s", state.Problem())
	}
	return nil
}

// restartServer restarts the server for a reload. It does so despite a seal that fails, if the reload may repair that.
func (r *reloading) restartServer(ctx context.Context) error {
	settingsDiffer := sealhealth.ReadSettings(r.Root) != r.sealBefore
	if !settingsDiffer && !slices.ContainsFunc(r.usedCredentials, of("proxy")) {
		return r.cycle(ctx, r.StopParameters, r.start)
	}
	r.repairsSeal = r.sealBefore.Type != "" && r.checkSeal(ctx) != nil
	if r.repairsSeal {
		r.call.Progress("the seal fails with its previous settings, so the server stays sealed unless the new ones work")
	}
	return r.cycleWith(ctx, r.pauseDespiteSeal, r.StopParameters, r.start)
}

var errOnlyNewSealWorks = errors.New("the server goes on running with the new seal, because the previous one would leave it sealed")

// isSealHeld reports whether the server's unit skips its start, because the server was sealed on purpose.
func (n *Node) isSealHeld() bool {
	j, unconfigured := n.Joiner()
	return unconfigured == nil && sealhold.Of(n.Root, j.Identity.NodeID).ForbidsStart(j.Identity.Seal)
}

func sealHeldError() error {
	return operator.Errorf(operator.Refused, "an admin lifts the seal with imagebuild node restart: see imagebuild help deliberate-seal",
		"the server is held, because it was sealed on purpose")
}

// liftSeal restarts a server that is held, which then unseals itself.
func (o *operation) liftSeal(ctx context.Context, p messages.StopParameters) (string, error) {
	if !p.LiftSeal {
		return "", sealHeldError()
	}
	if err := o.adminOnly("lift a deliberate seal"); err != nil {
		return "", err
	}
	liftAndStart := func(ctx context.Context) error {
		err := sealhold.Of(o.Root, o.call.Node.NodeID).Lift()
		hasOldProfile := errors.Is(err, fs.ErrPermission) // The unit of such a hardened host starts despite the mark.
		if err != nil && !hasOldProfile {
			return fmt.Errorf("lift the seal: %w", err)
		}
		return o.start(ctx)
	}
	return "lifted the seal, and restarted " + o.Server.Name, o.cycle(ctx, p, liftAndStart)
}
