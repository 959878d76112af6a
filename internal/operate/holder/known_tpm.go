package holder

import (
	"context"

	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// KnownTPM returns the fingerprint of the TPM that this person has seen behind a node's key, or "".
func (h *Holder) KnownTPM(nodeKey string) (string, error) {
	known, err := h.knownMachines()
	return known[nodeKey].TPM, err
}

// Pin records a machine that the caller has checked.
func (h *Holder) Pin(r *Recipient) { h.pin(r) }

// LearnTPM records the TPM of a node whose gate has passed, unless this person knows the machine already.
func (h *Holder) LearnTPM(ctx context.Context, n *nodeclient.Node) {
	if r, err := h.admit(ctx, n); err == nil {
		h.pin(r)
	}
}
