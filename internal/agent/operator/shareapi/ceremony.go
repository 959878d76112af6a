package shareapi

import (
	"context"
	"errors"
	"net/http"
	"os"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node"
)

// keyPath contains the OpenPGP key to which the server encrypts the result of a ceremony. The server returns all new
// shares to whoever sends the last old one, and that may be a leaving holder who uses the server's own API.
func keyPath(p keyshares.Purpose) string { return keyshares.RunDirectory + "/" + string(p) + ".key" }

// step is one request's view of a ceremony. The server's state counts, and the node's files only add to it.
type step struct {
	*Node
	endpoint
	call       *worker.Call
	identity   node.Identity
	agentToken []byte // empty: the agent has none
	purpose    keyshares.Purpose
	shamir     bool
	running    *keyshares.Ceremony // nil: none
	required   int                 // the present threshold
	nonce      string              // that the server expects with the next share
}

var errNotActive = operator.Errorf(operator.Refused, "run the command again", "this node is not the active node")

// ceremony returns nil if none is running on this node.
func (n *Node) ceremony(ctx context.Context, call *worker.Call, p messages.CeremonyParameters) (*keyshares.Ceremony, error) {
	s, err := n.newStep(ctx, call, p)
	if errors.Is(err, errNotActive) {
		return nil, nil
	}
	if err != nil {
		return nil, refused(err)
	}
	return s.running, nil
}

// newStep reads the state of a ceremony, and removes the remains of one that the server has forgotten.
func (n *Node) newStep(ctx context.Context, call *worker.Call, p messages.CeremonyParameters) (*step, error) {
	j, err := n.Joiner()
	if err != nil {
		return nil, err
	}
	own := j.LocalState(ctx)
	s := &step{Node: n, call: call, identity: j.Identity, purpose: p.Purpose, shamir: own.Seal == "shamir"}
	if own.Condition == cluster.Down { // It may only be slow, and still know the ceremony.
		return nil, errors.New("the server does not respond")
	}
	if own.Condition != cluster.Active {
		if err := s.forget(ctx); err != nil {
			return nil, err
		}
		return nil, errNotActive
	}
	s.endpoint = endpoint{server: j.Server(), token: p.Token, begin: "init"}
	if p.Purpose == keyshares.GenerateRoot {
		s.begin = "attempt"
	}
	if j.Session.Possible() && j.Session.Keep(ctx, s.server) == nil {
		s.agentToken = j.Session.Reveal()
	}
	if len(s.token) == 0 { // Some servers need no token, and the others say so.
		s.token = s.agentToken
	}
	err = s.read(ctx)
	return s, err
}

func (s *step) read(ctx context.Context) error {
	state, err := s.locate(ctx, prefixes(s.Product, s.purpose, s.shamir))
	if err != nil {
		return err
	}
	s.required = state.Required
	c, err := keyshares.ReadCeremony(s.Root, s.purpose)
	if err != nil {
		return err
	}
	if c == nil || c.ServerNonce() != state.Nonce {
		if err := s.forget(ctx); err != nil {
			return err
		}
		if !state.Started {
			return nil
		}
		c = &keyshares.Ceremony{Purpose: s.purpose, ID: state.Nonce, Stage: keyshares.Foreign}
	}
	if s.purpose == keyshares.Rekey && c.Stage != keyshares.Foreign {
		proofs, err := s.send(ctx, http.MethodGet, "verify", nil)
		if err != nil {
			return explain(err)
		}
		sharesExist := proofs.Nonce != ""
		if sharesExist && c.Stage == keyshares.Approving { // This node has not received them, or has not saved them all.
			c.Stage = keyshares.Foreign
		}
		if sharesExist {
			state = reply{Nonce: proofs.Nonce, Progress: proofs.Progress, Required: c.For.Threshold}
		}
	}
	if state.Progress >= state.Required { // OpenBao keeps shares that it cannot combine, and then never succeeds.
		c.Stage = keyshares.Foreign
	}
	c.Tally.Progress = state.Progress
	c.Tally.Required = state.Required
	if len(c.Tally.Given) > state.Progress { // The server has forgotten the shares after a wrong one.
		c.Tally.Given = nil
	}
	s.running = c
	s.nonce = state.Nonce
	s.noteRotator(ctx)
	return nil
}

func (s *step) save() error { return s.writeJSON(keyshares.CeremonyPath(s.purpose), s.running) }

// forget removes the files of a ceremony that has ended.
func (s *step) forget(ctx context.Context) error {
	err := errors.Join(os.RemoveAll(s.path(keyPath(s.purpose))), os.RemoveAll(s.path(keyshares.CeremonyPath(s.purpose))))
	if err != nil || s.purpose != keyshares.Rekey {
		return err
	}
	return s.dropUnproven(ctx)
}
