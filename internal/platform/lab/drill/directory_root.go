package drill

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// generateRoot returns a root token, without which nobody can change the login roles. The trainee's shares must suffice.
func (s *Session) generateRoot(ctx context.Context) (string, error) {
	h := shares.NewHolder(s.run, s.view.Session)
	defer h.Close()
	if err := s.approveRoot(ctx, h); err != nil {
		return "", err
	}
	pending, err := holder.Outstanding(ctx, clusterdir.Clients(s.view.Nodes))
	if err != nil {
		return "", err
	}
	if _, err := h.Fetch(ctx, pending); err != nil {
		return "", err
	}
	envelope, token, err := h.Newest(func(e keyshares.Envelope) bool { return e.Kind == keyshares.RootToken })
	if err != nil {
		return "", err
	}
	return string(token), h.Folder.Remove(envelope)
}

func (s *Session) approveRoot(ctx context.Context, h *holder.Holder) error {
	key, err := h.Identity.PublicKey()
	if err != nil {
		return err
	}
	token, err := s.login(ctx, clusterdir.BreakGlassLogin)
	if err != nil {
		return err
	}
	ceremony, err := h.Connect(ctx, keyshares.GenerateRoot)
	if err != nil {
		return err
	}
	ceremony.Token = []byte(token)
	owner := keyshares.Roster{Threshold: 1, Holders: []keyshares.Holder{{Name: "drill", Key: key}}}
	if err := ceremony.Start(ctx, owner); err != nil {
		return err
	}
	if err := ceremony.Approve(ctx); err != nil {
		return err
	}
	if ceremony.Running.Stage != keyshares.Finished {
		return errors.Join(errors.New("your key shares alone do not reach the threshold"), ceremony.Cancel(ctx))
	}
	return nil
}
