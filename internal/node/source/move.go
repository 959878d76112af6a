package source

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"

	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/slot"
)

// MoveSecrets moves the secrets of the signed seed on the node's own disk into its encrypted store.
//
// It first stores the secrets and their digests, and reads both back. From then on it does not matter what the secrets'
// files on the partition contain, and no other byte of the partition ever changes. So the power may fail at any point.
func (s *Sources) MoveSecrets(ctx context.Context) error {
	keys, err := s.SeedKeys()
	if err != nil {
		return err
	}
	store := keystore.Store{Root: s.Root}
	if len(keys) == 0 || !store.Encrypted() || len(s.SeedSecrets().Exposed) == 0 {
		return nil
	}
	files, err := s.readSeedPartition()
	if err != nil {
		return err
	}
	names := readableSecrets(files)
	if len(names) == 0 {
		return os.RemoveAll(s.path(node.SeedExposedPath))
	}
	if err := os.WriteFile(s.path(node.SeedExposedPath), nil, 0o644); err != nil {
		s.Log.WarnContext(ctx, "cannot tell the node's status about the seed's secrets", "error", err)
	}
	if reason := s.reasonToWait(store); reason != nil {
		s.Log.WarnContext(ctx, "the seed's secrets stay on its partition for now", "reason", reason)
		return nil
	}
	signed, withheld, err := s.complete(files, keys)
	if err != nil {
		return fmt.Errorf("cannot verify the seed: %w", err)
	}
	if withheld != nil {
		return fmt.Errorf("the node's store has lost %v, so the seed stays as it is", withheld)
	}
	if err := s.keepSecrets(store, signed); err != nil {
		return err
	}
	if err := s.overwrite(names); err != nil {
		return fmt.Errorf("cannot overwrite the seed's secrets: %w", err)
	}
	s.Log.InfoContext(ctx, "the seed's secrets have moved to the encrypted store", "credentials", names)
	return os.RemoveAll(s.path(node.SeedExposedPath))
}

// reasonToWait returns why a later boot could still need the whole seed, or nil.
func (s *Sources) reasonToWait(store keystore.Store) error {
	if !store.Persistent() {
		return errors.New("the encrypted partitions are not open")
	}
	return slot.Node{Root: s.Root}.CheckAlone()
}

func (s *Sources) readSeedPartition() (map[string][]byte, error) {
	device, err := os.Open(s.path(seedPartition))
	if err != nil {
		return nil, err
	}
	defer device.Close()
	v, err := volume.Open(device)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", seedPartition, err)
	}
	return v.Files()
}

// keepSecrets stores the secrets among files and their digests, and reads them back as the next boot will.
func (s *Sources) keepSecrets(store keystore.Store, files map[string][]byte) error {
	values := credential.Values{}
	digests := digestsOf(files)
	for name := range digests {
		values[name] = files[name]
	}
	if err := keystore.Save(store, seedSecret, secretsFormat, values); err != nil {
		return err
	}
	if err := digestsFormat.WriteFile(s.path(MovedPath), digests, 0o600); err != nil {
		return err
	}
	if !maps.EqualFunc(s.storedSecrets(), values, bytes.Equal) || !maps.Equal(s.movedDigests(), digests) {
		return errors.New("faulty disk: the stored secrets have changed, so the seed stays as it is")
	}
	return nil
}

// overwrite fills files of the seed with zeros, and reads them back.
func (s *Sources) overwrite(names []string) error {
	device, err := os.OpenFile(s.path(seedPartition), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	// The kernel drops its cache of a device when that is closed.
	if err := errors.Join(volume.Blank(device, names), device.Sync(), device.Close()); err != nil {
		return err
	}
	files, err := s.readSeedPartition()
	if err != nil {
		return err
	}
	if left := readableSecrets(files); len(left) > 0 {
		return fmt.Errorf("%v can still be read", left)
	}
	return nil
}
