package cluster

import (
	"context"
	"errors"
	"net/http"

	"github.com/strongroom/strongroom/internal/vault"
)

var errRekey = errors.New("a rekey is running")

// checkSharesStay refuses a join with the seal shamir during a rekey. The active node encrypts its challenge for the present
// shares, and keeps it for the node's id, so the new shares could never unseal this server.
func (j *Joiner) checkSharesStay(ctx context.Context, p *pass) error {
	if p.own.seal != "shamir" {
		return nil
	}
	err := j.requireNoRekey(ctx, j.clientOf(p.leader))
	if errors.Is(err, errRekey) {
		return failed("the node joins by itself once the rekey has finished or is cancelled; imagebuild rekey status shows who is needed",
			"this node does not join during a rekey, because the new shares could not unseal it")
	}
	if err != nil { // A cluster that lacks a member is in greater danger.
		j.Log.WarnContext(ctx, "joining without a check for a rekey", "error", err)
	}
	return nil
}

// requireNoRekey also finds a rekey that was started with the server's own API, as far as the server shows it to the agent.
func (j *Joiner) requireNoRekey(ctx context.Context, server *vault.Client) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	for _, path := range []string{"sys/rekey/init", "sys/rekey-recovery-key/init", "sys/rotate/root/init", "sys/rotate/recovery/init"} {
		var rekey struct {
			Started bool
			Data    struct{ Started bool }
		}
		err := server.Read(ctx, path, j.Session.Reveal(), &rekey)
		switch vault.StatusCode(err) {
		case http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed:
			continue // The path belongs to another seal or product, or the policy is older.
		}
		if err != nil {
			return err
		}
		if rekey.Started || rekey.Data.Started {
			return errRekey
		}
	}
	return nil
}
