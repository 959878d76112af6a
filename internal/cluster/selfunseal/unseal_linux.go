package selfunseal

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// startTime exceeds the time that systemd gives the server to start.
	startTime = 5 * time.Minute
	startPace = 200 * time.Millisecond
	// attempts allows for somebody who gives a wrong share in between, which makes the server forget all of them.
	attempts = 3
)

// Connector returns a client of the local server. It is called again after an error, since the certificate may be new.
type Connector func() (*vault.Client, error)

// Unseal gives the shares to the local server, which is starting. It asks the TPM before the server responds. It returns
// nil if there was nothing to do.
func (k *ShareStore) Unseal(ctx context.Context, connect Connector) error {
	if k.wasUnsealed() {
		return nil
	}
	m, state := k.review(ctx)
	defer m.wipe()
	if state.Condition == unsealstate.Unneeded {
		return nil
	}
	if state.Condition != unsealstate.Ready {
		return errors.New(state.Obstacle())
	}
	var failure error
	for range attempts {
		server, err := awaitServer(ctx, connect)
		if err != nil {
			return err
		}
		failure = give(ctx, server, m.Proven)
		if failure == nil {
			k.Log.Info("the TPM has released the shares, and the server is unsealed")
			k.markUnsealed()
			break
		}
	}
	return failure
}

func awaitServer(ctx context.Context, connect Connector) (server *vault.Client, err error) {
	err = wait.Every(startPace).For(startTime).Retry(ctx, func() (err error) {
		server, err = connect()
		if err != nil {
			return err
		}
		_, err = keyshares.ReadUnsealing(ctx, server)
		return err
	})
	return server, err
}

func give(ctx context.Context, server *vault.Client, shares set) error {
	status, err := server.SealStatus(ctx)
	switch {
	case err != nil:
		return errors.New(vault.Reason(err))
	case !status.Sealed:
		return nil
	case !status.Initialized: // It would decrypt whatever the server that it joins has sent.
		return errors.New("its server has no data of its own")
	case status.Migration || status.Type != "shamir":
		return errors.New("its server waits for a migration of the seal, which only the key holders allow")
	}
	if status.Progress > 0 {
		if err := server.Write(ctx, "sys/unseal", nil, map[string]bool{"reset": true}, nil); err != nil {
			return errors.New(vault.Reason(err))
		}
	}
	for _, one := range shares {
		encoded := base64.StdEncoding.AppendEncode(nil, one.Secret)
		now, err := keyshares.Unseal(ctx, server, encoded, false)
		clear(encoded)
		if err != nil || !now.Sealed {
			return err
		}
	}
	return fmt.Errorf("its server is still sealed after %d shares", len(shares))
}

func (k *ShareStore) wasUnsealed() bool {
	_, err := os.Lstat(k.path(unsealstate.UnsealedPath))
	return err == nil
}

func (k *ShareStore) markUnsealed() {
	if err := os.WriteFile(k.path(unsealstate.UnsealedPath), nil, 0o644); err != nil {
		k.Log.Error("cannot note that the server is unsealed", "error", err)
	}
}
