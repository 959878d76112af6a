package rollout

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

// NodeSlots implements [Slots].
type NodeSlots struct {
	Session *nodeclient.Session
	Runner  nodeops.Runner
	Request nodeops.Upgrade
}

// find surveys the node of a member. The context may know it by another address than its peers do.
func (s NodeSlots) find(ctx context.Context, m Member) nodeops.Member {
	name := m.Host
	if s.Session.Knows(m.ID) {
		name = m.ID
	}
	nodes, err := s.Session.Nodes(name)
	if err != nil {
		return nodeops.Member{Err: err}
	}
	found := nodeops.SurveyAll(ctx, nodes, messages.SurveyParameters{})[0]
	if found.Err == nil && found.Result.NodeID != m.ID {
		found.Err = operator.Errorf(operator.WrongNode, "check that the context and the token are for the same cluster", "the node at %s is %q",
			found.Node.Address, found.Result.NodeID)
	} else if found.Err != nil {
		found.Err = fmt.Errorf("cannot reach its operator API: %w", found.Err)
	}
	return found
}

// Check implements [Slots].
func (s NodeSlots) Check(ctx context.Context, m Member) error {
	found := s.find(ctx, m)
	if found.Err == nil {
		if _, err := nodeclient.Status(ctx, found.Node); errors.Is(err, feature.ErrTooOld) {
			return err
		}
	}
	return s.Runner.Check(ctx, found, s.Request).Err
}

// Stage implements [Slots].
func (s NodeSlots) Stage(ctx context.Context, m Member) error {
	return s.Runner.Stage(ctx, s.find(ctx, m), s.Request).Err
}

// Upgrade implements [Slots].
func (s NodeSlots) Upgrade(ctx context.Context, m Member) error {
	found := s.find(ctx, m)
	if found.Err != nil {
		return found.Err
	}
	changes, err := s.Runner.Activate(ctx, []*nodeclient.Node{found.Node}, s.Request)
	if err != nil {
		return err
	}
	return changes[0].Err
}
