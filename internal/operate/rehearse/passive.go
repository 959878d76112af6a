package rehearse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// withoutQuorum makes the server one of two voters. Nothing can listen at port 0, so it never wins an election. Only an
// active node loads secrets engines, revokes leases and rotates passwords.
const withoutQuorum = `[{"id": "rehearsal", "address": "127.0.0.1:0"}, {"id": "nobody", "address": "127.0.0.2:0"}]`

// restorePassively has the server take the data while it cannot decrypt it, and then unseals it as a standby.
func (r *run) restorePassively(ctx context.Context) error {
	r.out.Passive = true
	required, err := r.takeData(ctx)
	if err != nil {
		return err
	}
	keys, err := r.keysFor(required)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(r.server.data(), "raft", "peers.json"), []byte(withoutQuorum), 0o600); err != nil {
		return err
	}
	if r.known.Content.Seal == "shamir" {
		r.out.Sealed, err = r.unsealWithKeys(ctx, keys)
	} else {
		r.out.Sealed = r.unsealWithSeal(ctx)
	}
	if err != nil {
		return ofArchive(err)
	}
	if r.out.Sealed != "" {
		r.Print("the server has taken the data, but has STAYED SEALED, so nothing was decrypted and the rehearsal is incomplete: " + r.out.Sealed)
		return nil
	}
	return ofArchive(r.checkID(ctx))
}

// takeData leaves the server halted, and returns which shares the restored data requires.
func (r *run) takeData(ctx context.Context) (raftdata.Keys, error) {
	var none raftdata.Keys
	temporary, err := r.server.requiredKeys()
	if err != nil {
		return none, err
	}
	if err := r.upload(ctx, nil); err != nil {
		return none, ofArchive(err)
	}
	r.server.client.ClearToken()
	if err := r.server.halt(); err != nil {
		return none, ofArchive(err)
	}
	required, err := r.server.requiredKeys()
	if err == nil && required == temporary {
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

// unsealWithKeys returns why the server has stayed sealed, or "".
func (r *run) unsealWithKeys(ctx context.Context, keys []reference.Secret) (string, error) {
	if err := r.server.launch(ctx); err != nil {
		return "", err
	}
	sys := r.server.client.Sys()
	status, err := sys.SealStatusWithContext(ctx)
	if err != nil {
		return "", err
	}
	r.hasKeys = len(keys) >= status.T
	for _, key := range keys {
		status, err = sys.UnsealWithContext(ctx, string(key.Reveal()))
		if err != nil {
			return "", fmt.Errorf("wrong unseal keys for this snapshot: %w", err)
		}
		if !status.Sealed {
			return "", nil
		}
	}
	return fmt.Sprintf("it got %d of the %d shares that it requires", status.Progress, status.T), nil
}

// unsealWithSeal returns why the server has stayed sealed, or "". A missing permission looks like a wrong key.
func (r *run) unsealWithSeal(ctx context.Context) string {
	seal := r.known.Content.Seal
	if r.Config == "" {
		return "it had no access to the seal " + seal
	}
	r.server.more = r.Config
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
		return ""
	}
	r.Print(r.server.log.complaintOfSeal())
	return "the seal " + seal + " has not decrypted its key; you may lack the permission, or the key may be gone"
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
