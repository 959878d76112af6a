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
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/client"
	"github.com/strongroom/strongroom/internal/vault"
)

// Recipient is a machine that has been checked, and may get a share.
type Recipient struct {
	*client.Pinned
	Status  operator.NodeStatus
	Machine appraise.Machine // zero: it has no TPM
	// First means that this person has not trusted the machine before.
	First bool

	direct *vault.Client // the server of a node of an earlier release
}

// String describes the machine within a sentence.
func (r *Recipient) String() string {
	facts := []string{fmt.Sprintf("node %.8s of the cluster %q", r.Status.NodeID, r.Status.Cluster), "not attested"}
	if r.Machine.TPM != "" {
		facts[1] = fmt.Sprintf("attested by the TPM %.12s", r.Machine.TPM)
	}
	if r.First {
		facts = append(facts, "new to you")
	}
	return r.Address + " (" + strings.Join(facts, ", ") + ")"
}

// admit checks the machine that answers at a node's address. It changes nothing.
func (h *Holder) admit(ctx context.Context, n *client.Node) (*Recipient, error) {
	pinned, err := n.Pin(ctx)
	if err != nil {
		return nil, err
	}
	r := &Recipient{Pinned: pinned}
	r.Status, err = client.Status(ctx, r.Node)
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
	r.Machine, err = h.attest(ctx, r)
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
			"if you know why, and trust the machine, pass --accept-changed and no --attest; unseal also requires --node "+r.Address)
	}
	if err != nil {
		h.say("%s is trusted although its attestation has failed: %s", r.Address, operator.ErrorOf(err).Message)
	}
	return r, nil
}

var errGateClosed = hints.With(errors.New("the node gets no share, because its gate has not passed"), "imagebuild node status shows why")

func (h *Holder) attest(ctx context.Context, r *Recipient) (appraise.Machine, error) {
	nonce := attest.Hex(rand.Text())
	answer, err := client.Call[messages.Attestation](ctx, r.Node, operator.Attest, messages.AttestParameters{Nonce: nonce.String()}, client.Options{})
	switch {
	case err != nil && !isEarlierRelease(err):
		return appraise.Machine{}, err
	case answer.Document == nil && len(h.Images) > 0:
		return appraise.Machine{}, errors.New("it has no TPM that could show what it has booted, or its image is too old to use it")
	case answer.Document == nil:
		return appraise.Machine{}, nil
	}
	document, err := attest.Parse(answer.Document)
	if err != nil {
		return appraise.Machine{}, err
	}
	return appraise.VerifyBinding(document, nonce, r.Key, h.Images)
}
