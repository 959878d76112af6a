package rehearse

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// restoreAsStandby has the server take the data while it cannot decrypt it, and then unseals it without a quorum.
func (r *run) restoreAsStandby(ctx context.Context) error {
	r.out.Passive = true
	required, err := r.takeData(ctx)
	if err != nil {
		return err
	}
	r.UnsealKeys, err = r.keysFor(required)
	if err != nil {
		return err
	}
	if err := r.server.setVoters(withoutQuorum); err != nil {
		return err
	}
	err = r.unseal(ctx)
	lacking, lacksShares := errors.AsType[*tooFewShares](err)
	switch {
	case lacksShares && r.acceptsSealed():
		r.out.Sealed = hints.Render(lacking)
		r.Print("the server has taken the data, but has STAYED SEALED, so nothing was decrypted and the restore test is incomplete: " + r.out.Sealed)
		return nil
	case lacksShares:
		return hints.With(fmt.Errorf("the temporary server stays sealed: %w", err), sharesHint)
	case errors.Is(err, ErrNoPlugin):
		return err
	case err != nil:
		return ofArchive(err)
	}
	r.out.KeyID = r.known.Content.KeyID
	return ofArchive(r.checkID(ctx))
}

// takeData leaves the server halted, and returns which shares the restored data requires.
func (r *run) takeData(ctx context.Context) (raftdata.Keys, error) {
	var none raftdata.Keys
	if err := r.upload(ctx); err != nil {
		return none, ofArchive(err)
	}
	r.server.client.ClearToken()
	if err := r.server.halt(); err != nil {
		return none, ofArchive(err)
	}
	required, err := r.server.requiredKeys()
	if err == nil && required == r.temporaryKeys {
		err = hints.With(errors.New("the server has sealed itself without taking the data"), r.server.log.last())
	}
	return required, ofArchive(err)
}

func (r *run) keysFor(required raftdata.Keys) ([]reference.Secret, error) {
	keys := slices.Clone(r.UnsealKeys)
	if r.Shares == nil {
		return keys, nil
	}
	var cluster string
	if m := r.known.Manifest; m != nil {
		cluster = m.ClusterName
	}
	shares, err := r.Shares(cluster, required)
	var holders []string
	for _, share := range shares {
		r.Print("the restored data requires the share that " + share.Holder + " holds")
		holders = append(holders, share.Holder)
		keys = append(keys, reference.NewSecret(share.Secret))
	}
	r.out.Holders = strings.Join(holders, ",")
	return keys, err
}

// unseal starts the halted server, and returns nil once that is unsealed.
func (r *run) unseal(ctx context.Context) error {
	if r.hasAutoSeal() {
		return r.unsealWithSeal(ctx)
	}
	return r.unsealWithKeys(ctx)
}

type tooFewShares struct{ given, required int }

func (e *tooFewShares) Error() string {
	return fmt.Sprintf("it got %d of the %d shares that it requires", e.given, e.required)
}

func (r *run) unsealWithKeys(ctx context.Context) error {
	if err := r.server.launch(ctx); err != nil {
		return err
	}
	sys := r.server.client.Sys()
	status, err := sys.SealStatusWithContext(ctx)
	if err != nil {
		return err
	}
	r.hasKeys = len(r.UnsealKeys) >= status.T
	for _, key := range r.UnsealKeys {
		status, err = sys.UnsealWithContext(ctx, string(key.Reveal()))
		if err != nil {
			return fmt.Errorf("wrong unseal keys for this snapshot: %w", err)
		}
		if !status.Sealed {
			return nil
		}
	}
	return &tooFewShares{status.Progress, status.T}
}

// unsealWithSeal cannot tell a missing permission from a missing key, because key services answer both alike.
func (r *run) unsealWithSeal(ctx context.Context) error {
	r.server.more = r.settings.support + r.settings.seals
	r.hasKeys = true
	unsealed := false
	err := r.server.launch(ctx)
	if err == nil {
		err = r.server.until(ctx, "does not unseal", func() error {
			status, err := r.server.client.Sys().SealStatusWithContext(ctx)
			unsealed = err == nil && !status.Sealed
			if unsealed || strings.Contains(r.server.log.String(), "failed to unseal core") {
				return nil
			}
			return errors.New("it is sealed")
		})
	}
	if err == nil && unsealed {
		return nil
	}
	if err := r.pluginFailure(); err != nil {
		return err
	}
	return hints.With(fmt.Errorf("the seal (%s) has not decrypted the backup; %s", sealOf(*r.known.Content), r.server.log.complaintOfSeal()),
		"check that the key still exists, and that this computer may reach and use it; if it is gone, restart no server: see imagebuild help seal-fails")
}

// complaintOfSeal returns the beginning of the seal's error, which may span several lines.
func (t *tail) complaintOfSeal() string {
	for _, mark := range []string{"failed to unseal core", "Error configuring seal", "error parsing Seal", "Error parsing Seal"} {
		if _, reason, found := strings.Cut(t.String(), mark); found {
			return fmt.Sprintf("the server's log: %.400s", strings.Join(strings.Fields(mark+reason), " "))
		}
	}
	return t.last()
}

// checkID reads the cluster's id, which the data contains only encrypted.
func (r *run) checkID(ctx context.Context) error {
	status, err := r.server.client.Sys().SealStatusWithContext(ctx)
	if err != nil {
		return err
	}
	r.out.ClusterID = status.ClusterID
	if m := r.known.Manifest; m != nil && m.ClusterID != status.ClusterID {
		return fmt.Errorf("the restored cluster has the id %q, want %s according to the manifest", status.ClusterID, m.ClusterID)
	}
	r.Print(fmt.Sprintf("restored and unsealed as a standby: version %s, cluster %s", r.out.Version, r.out.ClusterID))
	return nil
}
