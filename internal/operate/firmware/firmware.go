// Package firmware acts for an admin whose machines get other firmware or other keys. It announces such a change, and
// gives the recovery key to a node that a change has locked. docs/operate/firmware.md#change-the-firmware-or-its-keys describes the procedures.
package firmware

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

// Target is one boot of one machine.
type Target struct {
	holder.Recipient
	Warnings []string

	attested attestation.Result
	keys     []string // Only a machine that has been attested gets any.
}

// Find returns the machine that answers at a node's address, if it can bind its data anew.
func Find(ctx context.Context, n *nodeclient.Node) (*Target, error) {
	pinned, err := n.Pin(ctx)
	if err != nil {
		return nil, err
	}
	status, err := nodeclient.Status(ctx, pinned.Node)
	if err != nil {
		return nil, err
	}
	if status.Binding == nil {
		return nil, errors.New("the node's data is not encrypted")
	}
	return &Target{Recipient: holder.Recipient{Pinned: pinned, Status: status}}, nil
}

// NeedsKey reports whether the node cannot bind its data by itself.
func (t *Target) NeedsKey() bool { return t.Status.IsLocked() || t.Status.Binding.Problem != "" }

// WarnIfNew adds a warning if [holder.Holder.LearnTPM] would trust the machine at first sight.
func (t *Target) WarnIfNew(person *holder.Holder) error {
	known, err := person.KnownTPM(t.Key)
	if err != nil {
		return err
	}
	if known == "" {
		t.Warnings = append(t.Warnings, "The TPM of "+t.Address+" is new to you. "+
			"From now on, unlock and unseal trust it as this node's own.")
	}
	return nil
}

// Announce announces a change, or cancels that.
func (t *Target) Announce(ctx context.Context, p messages.AnnounceParameters, progress func(string)) (messages.Outcome, error) {
	return nodeclient.Call[messages.Outcome](ctx, t.Node, operator.Announce, p, nodeclient.Options{Expect: t.Status.Node, Progress: progress})
}

// KernelOf returns the kernel that an upgrade in place to an image starts.
func KernelOf(image measure.Statement) (binding.Kernel, error) {
	i := slices.IndexFunc(image.Kernels, func(k measure.Kernel) bool { return k.Loader != nil && !k.Certificate.IsZero() })
	if i < 0 {
		return binding.Kernel{}, hints.With(errors.New("the image has no signed kernel for an upgrade in place"),
			"bake it with the blocks slots and secure_boot")
	}
	k := image.Kernels[i]
	return binding.Kernel{Authenticode: k.Authenticode.String(), Certificate: k.Certificate.String()}, nil
}

// Found is the result of [Find] for one node.
type Found = nodeclient.Outcome[*Target]

// ChangeEach changes one target after the other. A target that has failed earlier keeps its error.
func ChangeEach(targets []Found, change func(*Target) (messages.Outcome, error)) []nodeops.Change {
	var changes []nodeops.Change
	for _, t := range targets {
		one := nodeops.Change{Node: t.Node, Err: t.Err}
		if t.Err == nil {
			one.Result, one.Err = change(t.Result)
		}
		changes = append(changes, one)
	}
	return changes
}
