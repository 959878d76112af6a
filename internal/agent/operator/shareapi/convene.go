package shareapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// convene starts or cancels a ceremony, and returns the one that runs afterwards. A start can be repeated.
func (n *Node) convene(ctx context.Context, call *worker.Call, p messages.ConveneParameters) (*keyshares.Ceremony, error) {
	s, err := n.newStep(ctx, call, p.CeremonyParameters)
	if err != nil {
		return nil, refused(err)
	}
	cancels := p.Cancel != ""
	switch c := s.running; {
	case c == nil && cancels:
		return nil, operator.Errorf(operator.Refused, "imagebuild rekey status and imagebuild shares list show whether it had a result",
			"the %s has finished or ended in the meantime, and was not cancelled", p.Purpose.Noun())
	case c == nil:
		return s.start(ctx, p.For)
	case c.ID == p.Cancel:
		if err := s.cancel(ctx, c.ServerNonce()); err != nil {
			return nil, err
		}
		return nil, s.forget(ctx)
	case !cancels && c.Stage != keyshares.Foreign && c.For.Equal(p.For):
		return c, nil
	}
	return nil, refused(s.running.InTheWay())
}

func (s *step) start(ctx context.Context, roster keyshares.Roster) (*keyshares.Ceremony, error) {
	if s.required == 0 { // OpenBao would make the first ones at once, without anybody's approval.
		return nil, operator.Errorf(operator.Refused, "make the first ones with the server's own program", "the cluster has no key shares")
	}
	if err := s.checkRoom(); err != nil {
		return nil, err
	}
	var ownID string
	if s.purpose == keyshares.Rekey && s.Product == "openbao" {
		ownID = uuid.NewString()
	}
	public, private, err := s.newKey(ownID)
	if err != nil {
		return nil, err
	}
	defer clear(private)
	if err := atomicfile.WriteFile(s.path(keyPath(s.purpose)), private, 0o600); err != nil {
		return nil, err
	}
	request := map[string]any{"pgp_key": public}
	if s.purpose == keyshares.Rekey {
		request = map[string]any{
			"secret_shares": len(roster.Holders), "secret_threshold": roster.Threshold, "require_verification": true,
			"pgp_keys": slices.Repeat([][]byte{public}, len(roster.Holders)),
		}
	}
	state, err := s.send(ctx, http.MethodPut, s.begin, request)
	if err != nil {
		return nil, explain(err)
	}
	if err := s.reached("started"); err != nil {
		return nil, err
	}
	s.running = &keyshares.Ceremony{
		Purpose: s.purpose, ID: state.Nonce, Stage: keyshares.Approving, For: roster, By: s.call.Client.Name,
		Started: now(), Tally: keyshares.Tally{Required: s.required},
	}
	if ownID != "" {
		s.running.ID = ownID
		s.running.Nonce = state.Nonce
	}
	s.call.Log.Info("started a ceremony", "purpose", s.purpose, "id", s.running.ID, "for", roster.Names(), "threshold", roster.Threshold)
	s.noteRotator(ctx)
	err = s.save()
	return s.running, err
}

// newKey returns the OpenPGP key of a ceremony. If the ceremony has an id of its own, the key states it: see [raftdata.RekeyUserID].
func (s *step) newKey(ownID string) (public, private []byte, err error) {
	switch {
	case s.NewKey != nil:
		return s.NewKey()
	case ownID != "":
		return pgpkey.NewEphemeral(raftdata.RekeyUserID + ownID)
	}
	return pgpkey.NewEphemeral("strongroom")
}

func now() time.Time { return time.Now().UTC().Truncate(time.Second) }
