package holder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// maxKept limits the files that one node can make the client write.
const maxKept = 256

// PendingShare is an envelope that waits on a node.
type PendingShare struct {
	keyshares.Envelope
	At *nodeclient.Node
}

// Outstanding returns what the nodes keep. The error names the nodes that could not say, and the list is valid with it.
func Outstanding(ctx context.Context, nodes []*nodeclient.Node) ([]PendingShare, error) {
	var all []PendingShare
	var errs []error
	for _, o := range nodeclient.Each(ctx, nodes, keptBy) {
		all = append(all, o.Result...)
		if o.Err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", o.Node.Address, o.Err))
		}
	}
	return all, errors.Join(errs...)
}

func keptBy(ctx context.Context, n *nodeclient.Node) ([]PendingShare, error) {
	var all []PendingShare
	_, err := nodeclient.Call[struct{}](ctx, n, operator.Shares, nil, nodeclient.Options{Item: func(item json.RawMessage) error {
		e, err := keyshares.ParseEnvelope(item)
		if err != nil || e.Check == "" || len(all) == maxKept {
			return errors.New("the node has sent something else than its encrypted shares")
		}
		all = append(all, PendingShare{e, n})
		return nil
	}})
	return all, err
}

// Own returns the envelopes that this person can decrypt, and the others. It changes nothing.
func (h *Holder) Own(all []PendingShare) (own, others []PendingShare, err error) {
	var errs []error
	for _, k := range all {
		_, err := h.Open(k.Envelope)
		switch {
		case err == nil:
			own = append(own, k)
		case errors.Is(err, keyshares.ErrOtherIdentity):
			others = append(others, k)
		case !slices.Contains(errs, err):
			errs = append(errs, err)
		}
	}
	return own, others, errors.Join(errs...)
}

// Expect returns what [Holder.Fetch] would save, also with an error. It changes nothing, but a plan can then count on
// those shares.
func (h *Holder) Expect(all []PendingShare) ([]PendingShare, error) {
	own, _, err := h.Own(all)
	errs := []error{err}
	var expected []PendingShare
	for _, k := range own {
		if err := h.checkFolder(k.Cluster); err != nil {
			errs = append(errs, fmt.Errorf("save %s: %w", k, err))
			continue
		}
		expected = append(expected, k)
		h.expected = append(h.expected, k.Envelope)
	}
	return expected, errors.Join(errs...)
}

// Fetch saves this person's envelopes, and only then has the nodes delete them. It returns what it has saved, also with
// an error.
func (h *Holder) Fetch(ctx context.Context, all []PendingShare) ([]PendingShare, error) {
	own, others, err := h.Own(all)
	errs := []error{err}
	var saved []PendingShare
	for _, k := range own {
		if err := h.Save(k.Envelope); err != nil {
			errs = append(errs, err)
			continue
		}
		saved = append(saved, k)
	}
	for _, k := range others {
		if len(saved) > 0 && k.IsShare() {
			errs = append(errs, h.Spares().Put(k.Envelope))
		}
	}
	if len(saved) > 0 && h.BeforeReceipt != nil {
		if err := h.BeforeReceipt(ctx, all); err != nil {
			return saved, errors.Join(append(errs, err)...)
		}
	}
	for _, k := range saved {
		secret, _ := h.Open(k.Envelope) // Own has opened it.
		receipt := messages.ReceiptParameters{Envelope: k.ID(), Receipt: keyshares.Receipt(secret)}
		if _, err := nodeclient.Call[struct{}](ctx, k.At, operator.Receipt, receipt, nodeclient.Options{}); err != nil {
			errs = append(errs, fmt.Errorf("%s: %s is saved, but the node may still keep it: %w", k.At.Address, k, err))
		}
	}
	return saved, errors.Join(errs...)
}

// Save puts an envelope into this person's folder.
func (h *Holder) Save(e keyshares.Envelope) error {
	if err := h.checkFolder(e.Cluster); err != nil {
		return fmt.Errorf("save %s: %w", e, err)
	}
	return h.Folder.Put(e)
}

// checkFolder keeps the shares of two clusters out of one folder, from which each cluster's nodes could get the other's.
func (h *Holder) checkFolder(cluster string) error {
	present, _ := h.Folder.List() // A damaged file must not keep a new share out.
	present = append(present, h.expected...)
	sameCluster := func(e keyshares.Envelope) bool { return e.Cluster == cluster }
	if len(present) == 0 || slices.ContainsFunc(present, sameCluster) {
		return nil
	}
	return hints.With(fmt.Errorf("%s contains the shares of the cluster %q, and this one is called %q", h.Folder, present[0].Cluster, cluster),
		"add a context of its own for each cluster, also for one that was restored under another name")
}

// WhyNothing is for a fetch that has found nothing for this person. It returns nil if an earlier one has.
func (h *Holder) WhyNothing(outstanding []PendingShare) error {
	last, _, err := h.Newest(func(keyshares.Envelope) bool { return true })
	forOtherKey := slices.IndexFunc(outstanding, func(k PendingShare) bool { return k.What == last.What })
	switch {
	case err == nil && forOtherKey >= 0:
		return h.wrongIdentity(outstanding[forOtherKey].Envelope)
	case err == nil:
		return nil
	case len(outstanding) == 0 && errors.Is(err, errNoSecret):
		return hints.With(errors.New("the nodes keep no share, and you have fetched none with this context"),
			"wait for the bootstrap (imagebuild node status); a share that went to a sink, or to another computer, is only there")
	case len(outstanding) == 0:
		return err
	}
	var waiting []string
	for _, k := range outstanding {
		waiting = append(waiting, k.String())
	}
	return hints.With(fmt.Errorf("the identity %s does not decrypt anything that the nodes keep: %s", h.Identity, strings.Join(waiting, ", ")),
		"name your private key with --identity; imagebuild shares list shows the public keys")
}

var errNoSecret = errors.New("there is no such secret")

// Newest decrypts the newest of this person's envelopes that is wanted.
func (h *Holder) Newest(wanted func(keyshares.Envelope) bool) (keyshares.Envelope, []byte, error) {
	all, unreadable := h.Envelopes()
	failure := hints.With(fmt.Errorf("%w in %s", errNoSecret, h.Folder), "run imagebuild shares fetch")
	for _, e := range slices.Backward(all) {
		if !wanted(e) {
			continue
		}
		secret, err := h.Open(e)
		if !errors.Is(err, keyshares.ErrOtherIdentity) {
			return e, secret, err
		}
		failure = h.wrongIdentity(e)
	}
	return keyshares.Envelope{}, nil, errors.Join(failure, unreadable)
}

// Discard has a node delete an envelope that its owner has not fetched, and returns the file with a spare copy.
func (h *Holder) Discard(ctx context.Context, k PendingShare) (spare string, err error) {
	if err := h.Spares().Put(k.Envelope); err != nil {
		return "", err
	}
	_, err = nodeclient.Call[struct{}](ctx, k.At, operator.Receipt, messages.ReceiptParameters{Envelope: k.ID(), Discard: true}, nodeclient.Options{})
	return h.Spares().Path(k.Envelope), err
}
