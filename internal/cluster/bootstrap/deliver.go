package bootstrap

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node"
)

// EnvelopeSchema is the schema of an Envelope.
const EnvelopeSchema = keyshares.EnvelopeSchema

// Envelope is what a sink receives.
type Envelope = keyshares.Envelope

// envelope encrypts a share to its holder. If the holder has an OpenPGP key, the server has encrypted it already.
func (r *run) envelope(kind string, share node.BootstrapShare, key []byte) (Envelope, error) {
	e := Envelope{Schema: EnvelopeSchema, Cluster: r.Identity.ClusterName, Node: r.Identity.NodeID, What: "share " + share.Name,
		Kind: kind, Threshold: r.config.Threshold, Shares: len(r.config.Shares), Recipient: share.Age, Made: r.now()}
	for _, s := range r.config.Shares {
		holder := keyshares.Holder{Name: s.Name}
		if share.Sink.Type == node.SinkOnNode { // Large keys would exceed the size of a secret in a cloud's store.
			holder.Key = s.Age
		}
		e.Holders = append(e.Holders, holder)
	}
	if share.PGP == "" {
		return e.Encrypt(key)
	}
	public, err := base64.StdEncoding.DecodeString(share.PGP)
	if err != nil {
		return Envelope{}, err
	}
	message, err := base64.StdEncoding.DecodeString(string(key))
	if err != nil || len(message) == 0 || message[0]&0x80 == 0 {
		return Envelope{}, errors.New("the server returned a share that is not encrypted")
	}
	sum := sha256.Sum256(public)
	e.Encryption = "pgp"
	e.Recipient = "sha256:" + hex.EncodeToString(sum[:])
	e.Ciphertext = string(key)
	return e, nil
}

// deliver writes each share to its sink, and then deletes them from the progress.
func (r *run) deliver(ctx context.Context) error {
	for i, e := range r.state.Envelopes {
		if err := r.send(ctx, r.config.Secrets()[i], e, false); err != nil {
			return err
		}
		if err := r.reached("deliver: " + e.What); err != nil {
			return err
		}
	}
	r.state.Envelopes = nil
	return nil
}

const occupiedHint = "it may hold a share of another cluster: choose another path or name, " +
	"or see imagebuild help empty-sinks"

// store writes an envelope to a sink and reads it back. Existing content is an error unless replace is set.
func (r *run) store(ctx context.Context, to node.BootstrapSink, e Envelope, replace bool) error {
	sink, err := r.open(ctx, to)
	if err != nil {
		return err
	}
	content, err := e.Bytes()
	if err != nil {
		return err
	}
	there, err := sink.Read(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", to.Name(), err)
	}
	if !bytes.Equal(there.Content, content) {
		if there.Content != nil && !replace {
			return hints.With(fmt.Errorf("%s: not empty", to.Name()), occupiedHint)
		}
		if err := sink.Write(ctx, content, there); err != nil {
			return fmt.Errorf("%s: %w", to.Name(), err)
		}
		if there, err = sink.Read(ctx); err != nil {
			return fmt.Errorf("%s: cannot read back: %w", to.Name(), err)
		}
		if !bytes.Equal(there.Content, content) {
			return fmt.Errorf("%s: read back something else than was written", to.Name())
		}
	}
	return nil
}

// checkSinks checks, before there is any secret, that all sinks can be reached and are empty.
func (r *run) checkSinks(ctx context.Context) error {
	var errs []error
	for _, secret := range r.config.Secrets() {
		to := secret.Sink
		if to.Type == node.SinkOnNode {
			continue
		}
		sink, err := r.open(ctx, to)
		if err == nil {
			var there Content
			if there, err = sink.Read(ctx); err == nil && there.Content != nil {
				err = hints.With(errors.New("not empty"), occupiedHint)
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", to.Name(), err))
		}
	}
	return errors.Join(errs...)
}
