package main

import (
	"context"
	"os"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator/change"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
)

// tpmEntry exists if the machine has a TPM 2.0. The worker's sandbox hides the device itself.
const tpmEntry = "/sys/class/tpmrm/tpmrm0"

// nodeOfHolders returns the part of the worker "control" that serves key holders.
func nodeOfHolders(n *change.Node) *shareapi.Node {
	holders := &shareapi.Node{Root: n.Root, Product: n.Server.ID, Data: n.Data, Joiner: n.Joiner, Backup: n.Backup}
	if _, err := os.Lstat(tpmEntry); err == nil {
		holders.Quote = func(ctx context.Context, nonce attest.Hex, statement []byte) ([]byte, error) {
			return attest.Request(ctx, attest.Socket, nonce, statement)
		}
		holders.Identify = func(ctx context.Context, c *attest.Challenge) (attest.Identity, error) {
			return attest.RequestIdentity(ctx, attest.Socket, c)
		}
	}
	return holders
}
