package rack

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/client"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// sealedAdvice says what a sealed server waits for.
const sealedAdvice = "the server is sealed, and its key holders must unseal it: each runs imagebuild unseal --wait, " +
	"in a new cluster after imagebuild shares fetch"

// adviseHolders says what the key holders have to do, for a machine with a bootstrap block.
func (m *machine) adviseHolders() {
	var holders []string
	for _, share := range m.Config.Bootstrap.Shares {
		holders = append(holders, share.Name)
	}
	m.rack.Say("", "if the cluster is new, each key holder ("+strings.Join(holders, ", ")+") must now collect a share: "+
		"with imagebuild shares fetch, or from its sink")
	if m.Config.Seal.Type == "shamir" {
		m.rack.Say("", "after each restart of a node, the key holders run imagebuild unseal")
	}
}

// checkSharesFetched returns an error if the machine may have the only copy of a key share.
func (m *machine) checkSharesFetched() error {
	if m.node == nil {
		return nil
	}
	var owners []string
	for _, kept := range m.node.Shares.Outstanding {
		if kept.Kind == keyshares.UnsealKey || kept.Kind == keyshares.RecoveryKey {
			owners = append(owners, kept.Owner)
		}
	}
	return unfetched(owners)
}

// checkSharesWithoutAgent asks a node whose status cannot list its shares. One that cannot say must remain replaceable.
func (m *machine) checkSharesWithoutAgent(ctx context.Context) error {
	ofAgent := func(problem string) bool { return strings.HasPrefix(problem, "agent: ") }
	if m.node == nil || m.rack.Node == nil || !slices.ContainsFunc(m.node.Problems, ofAgent) {
		return nil
	}
	n, err := m.rack.Node(m.Address)
	if err != nil {
		return err
	}
	all, err := holder.Outstanding(ctx, []*client.Node{n})
	if err != nil {
		m.say("warning: cannot tell whether it keeps key shares: " + operator.ErrorOf(err).Message)
	}
	var owners []string
	for _, kept := range all {
		if kept.IsShare() {
			owners = append(owners, kept.Owner())
		}
	}
	return unfetched(owners)
}

func unfetched(owners []string) error {
	if len(owners) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("it keeps the key shares of %s, which the cluster and its backups need", strings.Join(owners, ", ")),
		"have their owners run imagebuild shares fetch, or move them to your computer with imagebuild shares discard")
}
