package holder

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// A server joins by decrypting a challenge with the shares. The active node keeps that challenge for the server's id, so
// after a rekey neither the new shares nor a restart let the server in.

const staleJoinHint = "if the shares have been replaced since this server began to join, they can never unseal it: " +
	"an admin must reset the node, or replace its machine"

// isJoining reports whether a sealed server has no data yet.
func isJoining(s messages.Seal) bool { return s.Data.Digest == "" && s.DataProblem == "" }

// checkNoneJoins refuses a rekey that would shut a joining server out. The repair of a torn rekey cannot wait for one.
func (m *Connection) checkNoneJoins(ctx context.Context) error {
	replacesUnsealKeys := m.Purpose == keyshares.Rekey && m.Seal.Type == "shamir"
	if !replacesUnsealKeys || m.Tear().Exists() {
		return nil
	}
	var joining []string
	for _, n := range m.sealed {
		seal, err := readSeal(ctx, n, messages.SealParameters{Data: true})
		if err == nil && isJoining(seal) { // The plan names a node that fails among the absent ones.
			joining = append(joining, n.Address)
		}
	}
	if len(joining) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("these new servers wait for the present shares, and could not join after a rekey: %s", strings.Join(joining, ", ")),
		"first have the holders run imagebuild unseal; with a directory, commit it and let them pull, so that they know the new machines")
}
