package shareapi

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// unprovenPath contains the id of a rekey whose shares have certainly never been valid. Only those are deleted without
// their owners. The file is removed before the server gets the last proof.
const unprovenPath = keyshares.KeptDirectory + "/unproven"

// shares sends each envelope as an item. It works without a configuration and without a server.
func (n *Node) shares(ctx context.Context, call *worker.Call, _ struct{}) (struct{}, error) {
	if _, err := os.Stat(n.path(unprovenPath)); err == nil {
		// Looking at a rekey deletes its shares if it was interrupted. They do no harm if that fails.
		_, _ = n.ceremony(ctx, call, messages.CeremonyParameters{Purpose: keyshares.Rekey})
	}
	kept, unreadable := keyshares.Kept(n.Root).List()
	for _, e := range kept {
		if err := call.Item(e); err != nil {
			return struct{}{}, err
		}
	}
	return struct{}{}, unreadable
}

// receipt succeeds for an envelope that is gone, so that it can be repeated.
func (n *Node) receipt(_ context.Context, call *worker.Call, p messages.ReceiptParameters) (struct{}, error) {
	if p.Discard && !call.Client.Role.Includes(operator.Admin) {
		return struct{}{}, operator.Errorf(operator.Forbidden, "use a certificate with the role admin",
			"only an admin may discard a secret that its owner has not fetched")
	}
	folder := keyshares.Kept(n.Root)
	kept, unreadable := folder.List()
	for _, e := range kept {
		if e.ID() != p.Envelope {
			continue
		}
		if !p.Discard && !e.Accepts(p.Receipt) {
			return struct{}{}, operator.Errorf(operator.Refused, "", "the receipt is not that of %s, which the node keeps", e)
		}
		if !p.Discard {
			if err := n.recordReceipt(e); err != nil {
				return struct{}{}, err
			}
		}
		call.Log.Info("deleting an encrypted secret", "what", e.What, "id", e.ID(), "fetched", !p.Discard)
		return struct{}{}, folder.Remove(e)
	}
	return struct{}{}, unreadable
}

func (n *Node) markUnproven(id string) error {
	if err := keyshares.Kept(n.Root).Make(); err != nil {
		return err
	}
	return atomicfile.WriteFile(n.path(unprovenPath), []byte(id), 0o600, atomicfile.Durable)
}

func (n *Node) unmarkUnproven() error {
	if err := os.RemoveAll(n.path(unprovenPath)); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(n.path(keyshares.KeptDirectory))
}

// dropUnproven deletes the shares of a rekey that has ended without a result.
func (n *Node) dropUnproven(ctx context.Context) error {
	id, err := text.ReadFile(n.path(unprovenPath))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	data, err := n.readKeys(ctx)
	if err != nil {
		return err
	}
	// The holders may have given their proofs to the server's own API.
	void := len(id) > 0 && data.Digest != "" && data.Rekey != string(id)
	folder := keyshares.Kept(n.Root)
	kept, _ := folder.List() // What cannot be read stays.
	for _, e := range kept {
		if !void || e.Ceremony != string(id) {
			continue
		}
		if err := folder.Remove(e); err != nil {
			return err
		}
	}
	return n.unmarkUnproven()
}
