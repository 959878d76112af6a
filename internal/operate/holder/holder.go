// Package holder acts for a key holder on a workstation: it fetches encrypted shares, decides which share a node
// requires and whether the node may have it, unseals, and takes part in a rekey or the generation of a root token.
//
// Shares are decrypted in memory only. docs/operate/key-holders.md describes the procedures.
package holder

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Holder is one person with one context. It is not safe for concurrent use.
type Holder struct {
	Session *nodeclient.Session
	// Folder contains this person's envelopes. None is ever deleted, because older backups need older shares.
	Folder   keyshares.Folder
	Identity *Identity
	// Stored are the envelopes of all holders that the cluster's directory and its nodes store. Those in Folder come first.
	Stored []keyshares.Envelope
	// BeforeReceipt stores envelopes elsewhere before a node deletes any. If it fails, the node keeps them. It may be nil.
	BeforeReceipt func(context.Context, []PendingShare) error
	// Given is used instead of the shares in Folder. It may be nil.
	Given *Given
	// Unchecked uses Given although it does not seem to fit a node's data.
	Unchecked bool
	// Images are what a machine with a TPM must have booted. Without any, its TPM and its Secure Boot must be as before.
	Images []measure.Statement
	// AcceptChanged trusts a machine whose attestation fails, or differs from the last one.
	AcceptChanged bool
	// Say gets sentences for the user, which may contain a node's text.
	Say func(string)

	expected []keyshares.Envelope        // are about to be fetched
	accepted map[string]appraise.Machine // what AcceptChanged has applied to, by the key of the node
	opened   map[string]opening          // by the whole envelope
}

// New returns a holder whose folder belongs to the session's context, so that no other context's nodes get its shares.
func New(session *nodeclient.Session, identity *Identity, say func(string)) *Holder {
	h := Offline(keyshares.Folder(session.Directory("shares")), identity, say)
	h.Session = session
	return h
}

// Offline returns a holder who only reads a folder.
func Offline(folder keyshares.Folder, identity *Identity, say func(string)) *Holder {
	return &Holder{Folder: folder, Identity: identity, Say: say, opened: map[string]opening{},
		accepted: map[string]appraise.Machine{}}
}

// Close overwrites the decrypted secrets, except for copies that libraries have made.
func (h *Holder) Close() {
	for _, o := range h.opened {
		clear(o.secret)
	}
	clear(h.opened)
	if h.Given != nil {
		clear(h.Given.plain)
	}
}

// Spares contains other people's shares, which they alone can decrypt, in case the node that keeps them dies.
func (h *Holder) Spares() keyshares.Folder {
	return keyshares.Folder(filepath.Join(string(h.Folder), "others"))
}

func (h *Holder) say(format string, args ...any) { h.Say(fmt.Sprintf(format, args...)) }
