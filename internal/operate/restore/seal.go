package restore

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	shamir = "shamir"
	// At checkedPath the server applies a snapshot only if its seal decrypts the snapshot's checksums. At forcedPath it does not try.
	checkedPath = "sys/storage/raft/snapshot"
	forcedPath  = "sys/storage/raft/snapshot-force"
)

func (r *run) checkSealType(content snapshot.Content) error {
	if content.Seal == r.seal || r.AnySeal {
		return nil
	}
	return hints.With(fmt.Errorf("the backup needs the seal %s, but the target has %s", content.Seal, r.seal), "start a new node with the seal block of the backup's cluster")
}

// uploadPath lets the server check the key wherever it can. A new cluster with the seal shamir always has other keys than the archive.
func (r *run) uploadPath() string {
	if r.seal == shamir || r.verifiesFirst() && !r.archive.checked.Content.Sealed || !r.verifiesFirst() && !r.archive.manifest.Content.Sealed {
		return forcedPath
	}
	return checkedPath
}

// keyWait is how long the end of an upload waits for the check of the key. The server checks the key again before it applies the archive.
const keyWait = 500 * time.Millisecond

// approve calls release once the whole archive is verified, and the target's seal is not known to be wrong.
func (r *run) approve(ctx context.Context, release func()) error {
	checked, err := r.archive.verified(ctx)
	if err != nil {
		return err
	}
	if err := r.checkSealType(*checked.Content); err != nil {
		return err
	}
	if !r.verifiesFirst() {
		// An upload holds the server's state lock for reading. Once something waits to write, as happens seconds after an init, the server
		// responds to nothing else until the upload ends.
		defer time.AfterFunc(keyWait, release).Stop()
	}
	if err := r.checkKey(ctx, checked); err != nil {
		return err
	}
	release()
	return nil
}

func (r *run) checkKey(ctx context.Context, checked snapshot.Checked) error {
	if len(checked.SealedSums) == 0 {
		r.Print("warning: the backup is complete, but has no sealed checksums by which the seal's key could be checked")
		return nil
	}
	err := r.tryKey(ctx, checked.SealedSums)
	switch reason := vault.Reason(err); {
	case strings.Contains(reason, "failed checking integrity"):
		r.keyFits = true
		r.printf("the backup is complete, and the target's seal (%s) has its key", r.seal)
	case strings.Contains(reason, "could not verify hash file") && r.seal == shamir && r.archive.clusterID() == r.before:
		r.Print("the backup is complete; it has other key shares than the cluster has now, so the servers will need the unseal keys of its time")
	case strings.Contains(reason, "could not verify hash file") && r.seal == shamir:
		r.Print("the backup is complete; it has other unseal keys than the target, so the server will seal itself")
	case strings.Contains(reason, "could not verify hash file"):
		return hints.With(fmt.Errorf("the target's seal (%s) cannot decrypt the backup, which needs the key %q", r.seal, checked.Content.KeyID),
			"start a new node with the seal block of the backup's cluster, and check that it may decrypt with that key")
	case vault.StatusCode(err) == http.StatusForbidden:
		return r.wrongTarget(err, "put a root token of the target into VAULT_TOKEN")
	case ctx.Err() != nil:
		return context.Cause(ctx)
	default:
		r.printf("warning: the backup is complete, but the seal's key could not be checked in advance: %v", hints.Render(err))
	}
	return nil
}

// tryKey uploads an archive that consists of the sealed checksums alone. The server always rejects it, and its error shows whether the seal has
// decrypted them. The id of the key would not show that: two transit keys have the same id, and a rotated key has a new one.
func (r *run) tryKey(ctx context.Context, sealedSums []byte) error {
	var probe bytes.Buffer
	packed := gzip.NewWriter(&probe)
	files := tar.NewWriter(packed)
	err := files.WriteHeader(&tar.Header{Name: "SHA256SUMS.sealed", Mode: 0o600, Size: int64(len(sealedSums))})
	_, writeErr := files.Write(sealedSums)
	if err := errors.Join(err, writeErr, files.Close(), packed.Close()); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	s, err := r.finder.Find(ctx, r.before) // the first connection may be busy with the upload
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.Upload(ctx, checkedPath, r.Token.Reveal(), &probe); err != nil {
		return err
	}
	return errors.New("the response is not that of a server")
}
