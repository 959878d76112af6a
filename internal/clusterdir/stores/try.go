package stores

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cloud/s3url"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// tryTime is for one store, with the SDK's retries.
const tryTime = 30 * time.Second

// Trial is what this computer has found out about the object stores of node.hcl.
type Trial struct {
	// Refused has the failures of stores that this computer has reached. The nodes would fail too.
	Refused error
	// Unreached has the failures of the other stores, which may admit only the nodes.
	Unreached error
	// Doubts are sentences about what the trial could not show.
	Doubts []string
}

// Try lists the stores with the nodes' keys. With mayWrite, it also begins and aborts an upload. Nothing is tried in a
// cloud, where up creates the bucket. The error is about the trial itself, such as an upload that it has left behind.
func Try(ctx context.Context, r *clusterdir.Run, mayWrite bool) (Trial, error) {
	var t Trial
	if _, inCloud := r.Provider.(CloudProvider); inCloud {
		return t, nil
	}
	blocks, err := Blocks(ctx, r)
	if errors.Is(err, ErrNone) || errors.Is(err, ErrUnknown) || errors.Is(err, node.ErrNoSnapshotBlock) {
		return t, nil
	}
	if err != nil {
		return t, err
	}
	keys, err := storeKeys(r)
	if err != nil {
		return t, err
	}
	user, err := userWith(r, keys)
	if err != nil {
		return t, err
	}
	var leftBehind []error
	for _, block := range blocks {
		hasSameKeys := len(keys) > 0 && len(block.References) == 2 &&
			block.References["access_key"] == "credential:"+accessCredential &&
			block.References["secret_key"] == "credential:"+SecretCredential
		if !hasSameKeys {
			t.Doubts = append(t.Doubts, "The backup store "+block.Name()+" was not tried, because the directory lacks its keys.")
			continue
		}
		store, err := user.Open(block)
		if err != nil {
			return t, fmt.Errorf("open the backup store %s: %w", placeOf(block), err)
		}
		// The stores' clients reword their errors, so only the connection shows whether the store was reached.
		var reached atomic.Bool
		traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{TLSHandshakeStart: func() { reached.Store(true) }})
		err = try(traced, r, store, mayWrite)
		if errors.Is(err, objectstore.ErrNotAborted) { // The store does take backups.
			leftBehind = append(leftBehind, fmt.Errorf("try the backup store %s: %w", placeOf(block), err))
			err = nil
		}
		t.note(block, err, reached.Load())
	}
	return t, errors.Join(leftBehind...)
}

func (t *Trial) note(block node.SnapshotSink, err error, reached bool) {
	if err != nil {
		err = fmt.Errorf("try the backup store %s: %w", placeOf(block), err)
	}
	switch {
	case err != nil && reached:
		t.Refused = errors.Join(t.Refused, err)
	case err != nil:
		t.Unreached = errors.Join(t.Unreached, err)
	case mayHavePrivateCA(block):
		t.Doubts = append(t.Doubts, "This computer trusts the backup store "+placeOf(block)+
			", but the nodes trust only the CAs of their image. If the store has a private CA, set ca_pem in the sink.")
	}
}

// mayHavePrivateCA reports whether only this computer's own list of CAs may have verified a store.
func mayHavePrivateCA(block node.SnapshotSink) bool {
	endpoint := block.Options["endpoint"]
	return endpoint != "" && len(block.CA()) == 0 && !s3url.IsPublicVendor(endpoint)
}

func try(ctx context.Context, r *clusterdir.Run, store objectstore.Store, mayWrite bool) error {
	ctx, cancel := context.WithTimeout(ctx, tryTime)
	defer cancel()
	_, err := failFast{store, r.StoreTimeouts()}.List(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return hints.With(errors.New("it does not answer"), "check that it runs, and that this computer reaches it, directly or through HTTPS_PROXY")
	}
	if err != nil {
		return fmt.Errorf("list: %w", err)
	}
	checker, canCheck := store.(objectstore.WriteChecker)
	if !canCheck || !mayWrite {
		return nil
	}
	if err := checker.CheckWrite(ctx); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	return nil
}

func placeOf(block node.SnapshotSink) string {
	if endpoint := block.Options["endpoint"]; endpoint != "" {
		return block.Name() + " at " + endpoint
	}
	return block.Name()
}
