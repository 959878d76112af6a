package rebind

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/configure"
)

const maxEscrowFile = 32 << 10

// escrow returns the encrypted recovery keys that can be read. A reset changes the node's id, so their names say nothing.
func (n Node) escrow(_ context.Context, call *worker.Call, _ struct{}) (messages.Escrow, error) {
	var found messages.Escrow
	names, err := filepath.Glob(n.path(configure.RecoveryDirectory + "/*.age"))
	for _, name := range names[:min(len(names), messages.MaxRecoveryKeys)] {
		content, err := text.ReadFileUpTo(name, maxEscrowFile)
		if err != nil {
			call.Log.Warn("cannot read a recovery key", "error", err)
			continue
		}
		found.Files = append(found.Files, content)
	}
	return found, err
}

// unlock binds the partitions to this state of the machine, which the client has checked. The next boot opens them.
func (n Node) unlock(ctx context.Context, _ *worker.Call, p messages.UnlockParameters, _ boot) (string, error) {
	if len(p.Keys) == 0 || len(p.Keys) > messages.MaxRecoveryKeys || slices.Contains(p.Keys, byTPM) {
		return "", operator.Errorf(operator.Malformed, "", "the request needs from 1 to %d recovery keys", messages.MaxRecoveryKeys)
	}
	return "bound anew", n.each(func(part partition) error { return n.bindWithKey(ctx, part, p.Keys) })
}

// bindWithKey trusts none of the TPM's slots, because one with the right policy may be damaged, or be another TPM's.
func (n Node) bindWithKey(ctx context.Context, p partition, keys []string) error {
	n.Say("binding %s to this state of the machine", p.label)
	key, err := n.findKey(ctx, p, keys)
	if err != nil {
		return err
	}
	if err := n.wipe(ctx, p, "tpm2"); err != nil {
		return err
	}
	return n.bind(ctx, p, key, usualPCRs)
}

// findKey returns the key that opens a partition. A wrong key changes nothing.
func (n Node) findKey(ctx context.Context, p partition, keys []string) (key string, err error) {
	for _, key = range keys {
		err = n.bind(ctx, p, key, usualPCRs, wipeOthers)
		if err == nil {
			return key, nil
		}
	}
	return "", hints.With(err, "if the key is wrong, pass this node's file from a place in deliver_to with imagebuild node firmware unlock --recovery-file")
}
