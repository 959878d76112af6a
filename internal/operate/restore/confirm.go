package restore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	markerPath   = "cubbyhole/strongroom-restore"
	pollInterval = 100 * time.Millisecond
)

// mark writes a random value into the token's cubbyhole if the cluster's id may stay the same. The restore has taken effect when the value is gone.
func (r *run) mark(ctx context.Context) error {
	if id := r.archive.clusterID(); id != "" && id != r.before {
		return nil
	}
	r.marker = rand.Text()
	if err := r.active.Write(ctx, markerPath, r.Token.Reveal(), map[string]string{"marker": r.marker}, nil); err != nil {
		return r.wrongTarget(fmt.Errorf("cannot write the marker that confirms the restore: %w", err), "put a root token of the target into VAULT_TOKEN")
	}
	return nil
}

// state is what the target shows after the upload.
type state int

const (
	silent state = iota // no active node responds
	old
	sealed
	restored
)

// confirm waits until the cluster serves the restored data. The server responds to the upload before it applies the snapshot, and reports a failure
// only in its log. uploadErr is the error of an upload that the server may have received nevertheless.
func (r *run) confirm(ctx context.Context, uploadErr error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, r.Patience, fmt.Errorf("no result within %s", r.Patience))
	defer cancel()
	settle := r.pace.settle
	if fromServer(uploadErr) {
		settle /= 10 // the server is done with the request
	}
	if uploadErr == nil {
		r.Print("the server has received the backup, and applies it")
	}
	var last state
	since, unsealing := time.Now(), false
	var failure error
	// OpenBao unseals itself again after a conflict of audit devices, and then tries to become active for ever.
	warnOfSilence := sync.OnceFunc(func() { r.Print(r.withAuditRemedy("warning: no node has become active yet")) })
	for range wait.Every(pollInterval).Attempts(ctx) {
		now, err := r.look(ctx)
		failure = err
		if now != last {
			last, since = now, time.Now()
		}
		switch {
		case now == restored:
			return r.checkID()
		case now == old && time.Since(since) > settle && uploadErr != nil && !fromServer(uploadErr):
			return r.unconfirmed(uploadErr)
		case now == old && time.Since(since) > settle:
			return unchanged(cmp.Or(uploadErr, hints.With(errors.New("the cluster still serves its old data"), "the server's log has the reason; then run the command again")))
		case now == silent && time.Since(since) > settle:
			warnOfSilence()
		case now != sealed || unsealing:
		case r.seal == shamir && !r.keyFits && r.Unseal == nil:
			r.out.Sealed, r.out.ClusterID = true, r.archive.clusterID()
			return nil
		case r.seal == shamir && !r.keyFits:
			if err := r.Unseal(ctx); err != nil {
				return err
			}
			unsealing = true
		case time.Since(since) > settle:
			return hints.With(errors.New("the server has sealed itself while it applied the snapshot"),
				r.withAuditRemedy("its log has the reason, such as a full disk; restart the server with imagebuild node restart, and run the command again"))
		}
	}
	return r.unconfirmed(errors.Join(context.Cause(ctx), failure))
}

func (r *run) unconfirmed(err error) error {
	check := "run the command again, which reports a restore that has succeeded"
	if mayKeepID := r.marker != ""; mayKeepID {
		check = "check the data, or a token that is newer than the backup: it is void once the restore has succeeded"
	}
	return hints.With(fmt.Errorf("the server may have the whole backup, but the restore is not confirmed: %w", err),
		r.withAuditRemedy("if it has, it goes on by itself; "+check))
}

// look asks the node that has received the archive, and then whichever node is active.
func (r *run) look(ctx context.Context) (state, error) {
	// Without a timeout of its own: the server does not respond while it applies the snapshot, and a new connection might reach another node.
	client := r.active.WithTimeout(r.Patience)
	health, err := client.Health(ctx)
	if err != nil || health.Sealed || health.Standby {
		if health.Sealed && r.seal == shamir && !r.keyFits {
			return sealed, nil
		}
		active, err := r.finder.Find(ctx, "")
		if err != nil {
			if wait.Sleep(ctx, time.Second) == nil && health.Sealed {
				return sealed, err
			}
			return silent, err
		}
		r.active.Close()
		r.active, client, health = active, active.Client, active.Found
	}
	r.out.ClusterID, r.out.Version = health.ClusterID, health.Version
	if leader, err := client.Leader(ctx); err != nil || !leader.IsSelf || health.ClusterID == "" {
		return silent, err
	}
	if health.ClusterID != r.before {
		return restored, nil
	}
	if r.marker == "" {
		return old, nil
	}
	var read struct{ Data struct{ Marker string } }
	err = client.Read(ctx, markerPath, r.Token.Reveal(), &read)
	switch {
	case err == nil && read.Data.Marker == r.marker:
		return old, nil
	case err == nil, vault.IsNotFound(err), vault.StatusCode(err) == http.StatusForbidden: // the token itself may be newer than the archive
		// The restore may have taken effect only after the id was read.
		if health, err = client.Health(ctx); err == nil && health.ClusterID != "" {
			r.out.ClusterID = health.ClusterID
			return restored, nil
		}
	}
	return silent, err
}

func (r *run) checkID() error {
	if want := r.archive.clusterID(); want != "" && r.out.ClusterID != want {
		return fmt.Errorf("the restored cluster has the id %s, want %s according to the manifest", r.out.ClusterID, want)
	}
	return nil
}
