package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
)

// Stage returns the handler of the worker "stage". That worker can write to the disk, but can reach neither the network
// nor systemd.
func Stage(writer slotwriter.Writer) worker.Handler {
	n := &Node{Root: cmp.Or(writer.Node.Root, "/")}
	return worker.Handle(func(ctx context.Context, call *worker.Call, p messages.StageParameters) (messages.Staging, error) {
		w := writer
		w.Progress = call.Progress
		staged, err := (&operation{n, call}).stage(ctx, w, p)
		return messages.Staging{Staged: staged}, err
	})
}

func (o *operation) stage(ctx context.Context, w slotwriter.Writer, p messages.StageParameters) (staged bool, _ error) {
	if p.Older || p.OlderServer {
		if err := o.adminOnly("allow an older image or server"); err != nil {
			return false, err
		}
	}
	keys, err := w.Keys()
	if err != nil {
		return false, refused(err)
	}
	offer, err := slotwriter.ReadOffer(o.call.Upload, p.Sizes, keys)
	if err != nil {
		return false, refused(err)
	}
	o.call.Log = o.call.Log.With("image", offer.Name+" "+offer.Version, "root_hash", offer.RootHash)
	lock, err := o.lock()
	if err != nil {
		return false, err
	}
	defer filelock.Release(lock)
	if err := w.Admit(offer, p.Insist); err != nil {
		return false, refused(err)
	}
	err = o.cancellable(ctx, func(ctx context.Context) error {
		if p.Check {
			staged = w.Staged(ctx, offer)
			return nil
		}
		staged = true
		return w.Write(ctx, offer, o.call.Upload)
	})
	if errors.Is(err, errCancelled) && !p.Check {
		// No boot starts what was written, even if this fails: only a later operation arms a trial.
		err = errors.Join(err, w.Node.Clear())
	}
	return staged, err
}

// upgradeOrCancel handles [operator.Upgrade]. A cancellation cannot take the lock, because the staging holds it.
func (n *Node) upgradeOrCancel(ctx context.Context, call *worker.Call, p messages.UpgradeParameters) (messages.Outcome, error) {
	if p.Cancel {
		return (&operation{n, call}).cancel(ctx)
	}
	return exclusive(n, (*operation).upgrade)(ctx, call, p)
}

// upgrade is a reboot into the staged image. It arms the trial only when the server has stopped, so that a refusal of
// the cluster leaves nothing behind that a later boot would start.
func (o *operation) upgrade(ctx context.Context, p messages.UpgradeParameters) (string, error) {
	slots, err := worker.SlotsAt(o.Root)
	switch {
	case err != nil:
		return "", refused(err)
	case slots == nil:
		return "", refused(slotwriter.ErrOneSlot)
	case p.Forget:
		return o.forget(slots)
	case p.Attended:
		return "recorded that the image was unreachable", slot.Node{Root: o.Root}.MarkAttended()
	case slots.OnTrial(slots.Running):
		return "", refused(slot.ErrOnTrial)
	case slots.Staged == nil || slots.Staged.RootHash != p.RootHash:
		return "", operator.Errorf(operator.Refused, "run the command again", "the image with the root hash %.12q is not staged",
			p.RootHash)
	case p.OlderServer:
		err = o.adminOnly("allow an older server")
	}
	// A mark that closes the gate would make a good image fail.
	if err := cmp.Or(err, o.permit(p.StopParameters), o.notHeld(), o.notInRecoveryMode()); err != nil {
		return "", err
	}
	if _, err := o.pause(ctx, "upgrading", p.StopParameters); err != nil {
		return "", err
	}
	o.call.Progress("rebooting into %s, on trial", slots.Staged)
	own := slot.Node{Root: o.Root}
	if err = own.Arm(p.RootHash, p.OlderServer); err == nil {
		err = o.finishAndReboot(ctx)
	}
	if err != nil {
		return "", errors.Join(err, own.Disarm(), o.start(ctx))
	}
	return rebooting, nil
}

func (o *operation) forget(slots *operator.Slots) (string, error) {
	for _, f := range slots.Failed {
		o.call.Progress("forgetting that %s has failed", f.Image)
		if err := (slot.Node{Root: o.Root}).Forget(f.RootHash); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("failed images forgotten: %d", len(slots.Failed)), nil
}
