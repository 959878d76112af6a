package shareapi

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// deposit never replaces an intact envelope. It takes the client's dates, because the node's clock may be wrong.
func (n *Node) deposit(_ context.Context, call *worker.Call, p messages.DepositParameters) (struct{}, error) {
	store := keyshares.Deposits(n.Root)
	present, _ := store.List() // A deposit repairs what cannot be read.
	fingerprints := map[string]string{}
	for _, c := range present {
		fingerprints[c.ID()] = c.Fingerprint
	}
	for _, d := range p.Shares {
		c, err := d.Copy()
		if err != nil {
			return struct{}{}, err
		}
		fingerprint, exists := fingerprints[c.ID()]
		if exists && fingerprint != c.Fingerprint {
			return struct{}{}, fmt.Errorf("the node stores another version of %s with the id %s", c.Envelope, c.ID())
		}
		if !exists && len(fingerprints) >= keyshares.MaxDeposits {
			return struct{}{}, fmt.Errorf("the node stores %d encrypted shares, which is the limit", len(fingerprints))
		}
		if err := store.Put(c); err != nil {
			return struct{}{}, err
		}
		fingerprints[c.ID()] = c.Fingerprint
		call.Log.Info("stored an encrypted share", "holder", c.Owner(), "id", c.ID())
	}
	return struct{}{}, nil
}

// deposits sends each intact copy as an item.
func (n *Node) deposits(_ context.Context, call *worker.Call, _ struct{}) (struct{}, error) {
	all, _ := keyshares.Deposits(n.Root).List()
	for _, c := range all {
		d, err := messages.DepositOf(c)
		if err != nil {
			return struct{}{}, err
		}
		if err := call.Item(d); err != nil {
			return struct{}{}, err
		}
	}
	return struct{}{}, nil
}

// recordReceipt dates the first proof of a holder who has fetched a deposited share without the directory.
func (n *Node) recordReceipt(e keyshares.Envelope) error {
	store := keyshares.Deposits(n.Root)
	all, _ := store.List()
	for _, c := range all {
		if c.ID() == e.ID() && c.Proven.IsZero() {
			c.Proof = keyshares.Proof{Fingerprint: c.Fingerprint, Proven: now()}
			return store.Put(c)
		}
	}
	return nil
}
