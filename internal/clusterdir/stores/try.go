package stores

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// tryTime is for one store, with the SDK's retries.
const tryTime = 30 * time.Second

// Try uses the object stores of node.hcl as a node would, with its keys and its CA, and leaves nothing in them. untried
// names the stores whose keys the directory lacks. Nothing is tried in a cloud, where up creates the bucket.
func Try(ctx context.Context, r *clusterdir.Run) (untried []string, _ error) {
	if _, inCloud := r.Provider.(CloudProvider); inCloud {
		return nil, nil
	}
	blocks, err := Blocks(ctx, r)
	if errors.Is(err, ErrNone) || errors.Is(err, ErrUnknown) || errors.Is(err, node.ErrNoSnapshotBlock) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys, err := storeKeys(r)
	if err != nil {
		return nil, err
	}
	user, err := User(ctx, r)
	if err != nil {
		return nil, err
	}
	var failures []error
	for _, block := range blocks {
		hasSameKeys := len(keys) == 2 && len(block.References) == 2 &&
			block.References["access_key"] == "credential:"+accessCredential &&
			block.References["secret_key"] == "credential:"+secretCredential
		if !hasSameKeys {
			untried = append(untried, block.Name())
			continue
		}
		if err := try(ctx, r, user, block); err != nil {
			failures = append(failures, fmt.Errorf("try the backup store %s: %w", placeOf(block), err))
		}
	}
	return untried, errors.Join(failures...)
}

func try(ctx context.Context, r *clusterdir.Run, user snapshot.User, block node.SnapshotSink) error {
	store, err := user.Open(block)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, tryTime)
	defer cancel()
	_, err = failFast{store, &r.StoreTimeouts}.List(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return hints.With(errors.New("it does not answer"), "check that it runs, and that this computer reaches it, directly or through HTTPS_PROXY")
	}
	if err != nil {
		return fmt.Errorf("list: %w", err)
	}
	checker, canCheck := store.(objectstore.WriteChecker)
	if !canCheck {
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
