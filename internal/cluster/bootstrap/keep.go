package bootstrap

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

var errNoOperator = hints.With(errors.New("nobody could fetch the secret, because node.hcl no longer has an operator block"),
	"add the block again")

// send brings an envelope to its sink, and keeps it on the node if its owner is to fetch it there.
func (r *run) send(ctx context.Context, secret node.BootstrapSecret, e Envelope, replace bool) error {
	hasNoOtherWay := secret.CanBeFetched() && !r.canReadFile(secret.Sink)
	isWished := r.config.KeepOnNode && secret.Age != ""
	if r.Kept != "" && (hasNoOtherWay || isWished) {
		if err := r.Kept.Put(e); err != nil {
			return err
		}
		r.Print(e.String() + " waits on this node for imagebuild shares fetch")
	}
	if secret.Sink.Type != node.SinkOnNode {
		if err := r.store(ctx, secret.Sink, e, replace); err != nil {
			return err
		}
	} else if r.Kept == "" {
		return errNoOperator
	}
	r.state.Delivered = slices.DeleteFunc(r.state.Delivered, func(d Delivery) bool { return d.What == e.What })
	r.state.Delivered = append(r.state.Delivered, Delivery{e.What, secret.Sink.Name(), e.Recipient, r.now()})
	return r.save()
}

// canReadFile reports whether a sink writes a file that people can get at without the operator's API.
func (r *run) canReadFile(sink node.BootstrapSink) bool {
	return sink.File() != "" && (r.IsVolume == nil || r.IsVolume(filepath.Dir(sink.File())))
}

// identifyStorage adds to the shares what tells them from those of another cluster with this name. They are usable
// without it, so a failure must not delay their delivery.
func (r *run) identifyStorage(ctx context.Context) {
	if r.ReadKeys == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.Limits.API)
	defer cancel()
	keys, err := r.ReadKeys(ctx)
	if err != nil {
		r.Print("the shares identify their cluster only by its name: " + hints.Render(err))
		return
	}
	for i := range r.state.Envelopes {
		r.state.Envelopes[i].Storage = keys.Digest
	}
}
