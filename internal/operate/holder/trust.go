package holder

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Recipient is a machine that has been checked, and may get a share.
type Recipient struct {
	*nodeclient.Pinned
	Status  operator.NodeStatus
	Machine appraise.Machine // zero: it has no TPM
	// First means that this person has not trusted the machine before.
	First bool
}

// String describes the machine within a sentence.
func (r *Recipient) String() string {
	facts := []string{fmt.Sprintf("node %.8s of the cluster %q", r.Status.NodeID, r.Status.Cluster), "not attested"}
	if !r.First { // The id of a new machine is what the holder compares with the admin.
		facts[0] = r.Introduce(fmt.Sprintf("%.8s", r.Status.NodeID), r.Status.Cluster)
	}
	if r.Machine.TPM != "" {
		facts[1] = fmt.Sprintf("attested by the TPM %.12s", r.Machine.TPM)
	}
	if r.First {
		facts = append(facts, "new to you")
	}
	return r.Address + " (" + strings.Join(facts, ", ") + ")"
}

// admit checks the machine that answers at a node's address. It changes nothing.
func (h *Holder) admit(ctx context.Context, n *nodeclient.Node) (*Recipient, error) {
	pinned, err := n.Pin(ctx)
	if err != nil {
		return nil, err
	}
	r := &Recipient{Pinned: pinned}
	r.Status, err = nodeclient.Status(ctx, r.Node)
	if err != nil {
		return nil, err
	}
	if !r.Status.GateOpen {
		return nil, errGateClosed
	}
	known, err := h.knownMachines()
	if err != nil {
		return nil, err
	}
	_, seen := known[r.Key]
	r.First = !seen
	r.Machine, err = attested(ctx, r.Pinned, h.Images)
	if err != nil && operator.ErrorOf(err).Code == operator.Forbidden {
		return nil, err
	}
	if err == nil {
		err = known.check(r)
	}
	if h.AcceptChanged {
		h.accepted[r.Key] = r.Machine
	}
	accepted, wasAccepted := h.accepted[r.Key]
	isAsAccepted := wasAccepted && accepted == r.Machine
	if err != nil && !isAsAccepted {
		return nil, hints.With(fmt.Errorf("the node gets no share, because its attestation has failed: %w", err),
			"if you know why, and trust the machine, accept it, as in imagebuild unseal --accept-changed --node "+r.Address+" without --attest")
	}
	if err != nil {
		h.say("%s is trusted although its attestation has failed: %s", r.Address, operator.ErrorOf(err).Message)
	}
	return r, nil
}

var errGateClosed = hints.With(errors.New("the node gets no share, because its gate has not passed"), "imagebuild node status shows why")

func attested(ctx context.Context, n *nodeclient.Pinned, images []measure.Statement) (appraise.Machine, error) {
	nonce := attest.Hex(rand.Text())
	answer, err := nodeclient.Call[messages.Attestation](ctx, n.Node, operator.Attest, messages.AttestParameters{Nonce: nonce.String()}, nodeclient.Options{})
	switch {
	case err != nil:
		return appraise.Machine{}, err
	case answer.Document == nil && len(images) > 0:
		return appraise.Machine{}, errors.New("it has no TPM that could show what it has booted")
	case answer.Document == nil:
		return appraise.Machine{}, nil
	}
	document, err := attest.Parse(answer.Document)
	if err != nil {
		return appraise.Machine{}, err
	}
	return appraise.VerifyBinding(document, nonce, n.Key, images)
}

// entrust sends a secret on a connection on which the recipient's TPM, if it has one, has just answered.
func entrust[R any](ctx context.Context, r *Recipient, operation string, parameters any, o nodeclient.Options) (R, error) {
	if r.Machine.TPM == "" {
		return nodeclient.Call[R](ctx, r.Node, operation, parameters, o)
	}
	var result R
	err := r.OnOneConnection(ctx, func(one *nodeclient.Pinned) error {
		machine, err := attested(ctx, one, nil)
		if err != nil {
			return err
		}
		if err := compare(r.Machine, machine); err != nil {
			return fmt.Errorf("the machine has changed since it was checked: %w", err)
		}
		result, err = nodeclient.Call[R](ctx, one.Node, operation, parameters, o)
		return err
	})
	return result, err
}
