package firmware

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

// Unlocker gives nodes their recovery keys. It is not safe for concurrent use.
type Unlocker struct {
	// Person knows the machines from earlier contacts.
	Person *holder.Holder
	Policy attestation.Policy
	// AcceptedTPMs are fingerprints that are trusted although Person does not know them.
	AcceptedTPMs []string
	Identities   func() ([]age.Identity, error)
	// Files are encrypted recovery keys, which are used instead of the node's copies.
	Files [][]byte
}

// Plan returns the nodes that need their recovery key, and those that cannot be asked. It changes nothing.
func (u Unlocker) Plan(ctx context.Context, nodes []*nodeclient.Node) []Found {
	isOpen := func(t Found) bool { return t.Err == nil && !t.Result.NeedsKey() }
	targets := slices.DeleteFunc(nodeclient.Each(ctx, nodes, Find), isOpen)
	for i, t := range targets {
		if t.Err == nil {
			targets[i].Err = u.Prepare(ctx, t.Result)
		}
	}
	return targets
}

// Apply sends all keys, and then reboots the nodes that were locked. For those, it returns the outcome of the reboot.
func (u Unlocker) Apply(ctx context.Context, runner nodeops.Runner, targets []Found) ([]nodeops.Change, error) {
	changes := ChangeEach(targets, func(t *Target) (messages.Outcome, error) {
		return u.Unlock(ctx, t, func(sentence string) { runner.Progress(t.Node, sentence) })
	})
	var locked []*nodeclient.Node
	var others []nodeops.Change
	for i, change := range changes {
		if change.Err == nil && targets[i].Result.Status.IsLocked() {
			locked = append(locked, change.Node)
		} else {
			others = append(others, change)
		}
	}
	if len(locked) == 0 {
		return others, nil
	}
	rebooted, err := runner.InTurn(ctx, locked, nodeops.Turn{Operation: operator.Reboot})
	return append(others, rebooted...), err
}

// Prepare checks a machine, and decrypts its recovery key. It changes nothing.
func (u Unlocker) Prepare(ctx context.Context, t *Target) error {
	if obstacle := t.Status.Binding.Obstacle; obstacle != "" {
		return hints.With(errors.New("the node gets no recovery key, because "+obstacle), "correct that, and reboot the node")
	}
	result, err := attestation.Check(ctx, t.Pinned, u.Policy)
	if err != nil {
		return fmt.Errorf("the node gets no recovery key: %w", err)
	}
	t.attested = result
	t.Machine = result.Machine
	t.Warnings = result.Warnings
	if err := u.recognize(t); err != nil {
		return err
	}
	t.keys, err = u.keysOf(ctx, t)
	return err
}

// recognize refuses a stolen disk in a thief's machine, which has the node's key and boots the right image.
func (u Unlocker) recognize(t *Target) error {
	known, err := u.Person.KnownTPM(t.Key)
	if err != nil || known == t.Machine.TPM {
		return err
	}
	reason := "it has another TPM than before"
	if known == "" {
		reason = "you have not seen its TPM before"
	}
	if slices.Contains(u.AcceptedTPMs, t.Machine.TPM) {
		t.Warnings = append(t.Warnings, fmt.Sprintf("%s is trusted although %s.", t.Address, reason))
		return nil
	}
	return hints.With(fmt.Errorf("the node gets no recovery key, because %s, so its disk may be in another machine", reason),
		"if you are sure that the machine is yours, pass --accept-tpm "+t.Machine.TPM)
}

func (u Unlocker) keysOf(ctx context.Context, t *Target) ([]string, error) {
	files := u.Files
	if len(files) == 0 {
		kept, err := nodeclient.Call[messages.Escrow](ctx, t.Node, operator.Escrow, nil, nodeclient.Options{})
		if err != nil {
			return nil, err
		}
		files = kept.Files
	}
	if len(files) == 0 {
		return nil, hints.With(errors.New("the node keeps no copy of its recovery key"),
			"take the file from a place in deliver_to of node.hcl, and pass it with --recovery-file")
	}
	identities, err := u.Identities()
	if err != nil {
		return nil, err
	}
	var keys []string
	var failure error
	for _, file := range files {
		key, err := decrypt(file, identities)
		if err != nil {
			failure = err
			continue
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("cannot decrypt the recovery key: %w", failure)
	}
	return keys, nil
}

// keyLine is strict, so that a node cannot have another secret of the same identity decrypted.
var keyLine = regexp.MustCompile(`(?m)^key: ((?:[b-v]{8}-){7}[b-v]{8})$`)

func decrypt(file []byte, identities []age.Identity) (string, error) {
	if converted, err := text.UTF8(file); err == nil {
		file = converted
	}
	content, err := keyfile.Decrypt(file, identities)
	if errors.Is(err, keyfile.ErrOtherKey) {
		return "", hints.With(err, "name no directory, and pass --identity with the private key of a recipient that "+
			"node.hcl's recovery block named at the first boot")
	}
	if err != nil {
		return "", hints.With(err, "--recovery-file takes the encrypted file NODE-ID.KEY-ID.age from a place in deliver_to of node.hcl")
	}
	defer clear(content)
	match := keyLine.FindSubmatch(content)
	if match == nil {
		return "", errors.New("the file contains something else")
	}
	return string(match[1]), nil
}

// Unlock sends the key to the boot that [Unlocker.Prepare] has checked. A locked node then needs a reboot.
func (u Unlocker) Unlock(ctx context.Context, t *Target, progress func(string)) (messages.Outcome, error) {
	var outcome messages.Outcome
	err := t.attested.SendToAttested(ctx, t.Pinned, func(n *nodeclient.Node) (err error) {
		options := nodeclient.Options{Expect: t.Status.Node, Progress: progress}
		outcome, err = nodeclient.Call[messages.Outcome](ctx, n, operator.Unlock, messages.UnlockParameters{Keys: t.keys}, options)
		return err
	})
	if err == nil {
		u.Person.Pin(&t.Recipient)
	}
	return outcome, err
}
