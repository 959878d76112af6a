package bootstrap

import (
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// cloudTime bounds one request to a cloud's secret store.
const cloudTime = 30 * time.Second

// Clouds returns what the sinks in the clouds' secret stores need. They authenticate as this instance.
func Clouds(metadata cloud.Metadata) cloud.Instance { return cloud.NewInstance(metadata, cloudTime) }

// OpenLockStore opens the lock_store of node.hcl: any type of snapshot sink that has conditional writes,
// which a directory lacks.
func OpenLockStore(s node.SnapshotSink, references reference.Reader, metadata cloud.Metadata) (LockStore, error) {
	sink, err := snapshot.OpenSink(s, references, metadata)
	if err != nil {
		return nil, fmt.Errorf("lock_store: %w", err)
	}
	store, ok := sink.(LockStore)
	if !ok {
		return nil, fmt.Errorf("lock_store: %s does not support conditional writes", s.Name())
	}
	return store, nil
}
