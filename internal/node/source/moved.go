package source

import (
	"crypto"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/seed"
)

const (
	// seedPartition is where the installer of a rack puts the seed.
	seedPartition = "/dev/disk/by-partlabel/strongroom-seed"
	// seedSecret is the name of the seed's secrets in the node's store.
	seedSecret = "seed"
	// MovedPath contains the digests of these secrets, with which the seed's signature can be verified while the store
	// is locked. The signature covers them, so the file needs no protection.
	MovedPath = "/var/lib/hostcheck/seed-digests.json"
)

var (
	secretsFormat = stored.Format[credential.Values]{Schema: "strongroom.seed-secrets/v1", Implicit: true, Secret: true}
	digestsFormat = stored.Format[map[string]string]{Schema: "strongroom.seed-digests/v1", Implicit: true}
)

// SeedSecrets names secret credentials of the seed on the node's own disk.
type SeedSecrets struct {
	Exposed []string `json:"exposed,omitempty"` // they were not completely overwritten when the seed was read
	// OnVolumes is like Exposed, but for every signed seed on a volume, whatever its partition is called.
	OnVolumes []string `json:"on_volumes,omitempty"`
	Withheld  []string `json:"withheld,omitempty"` // they were moved, and the store has not returned them
}

// SeedSecrets returns what [Sources.Collect] has found.
func (s *Sources) SeedSecrets() SeedSecrets {
	c, _ := s.collected()
	if c == nil {
		return SeedSecrets{}
	}
	return c.Secrets
}

func isSecret(name string) bool {
	return slices.Contains(seed.Credentials(), name) && credential.IsSecret(name)
}

// isOnOwnDisk reports whether a seed comes from [seedPartition].
func (s *Sources) isOnOwnDisk(f found) bool {
	device, err := os.Readlink(s.path(seedPartition))
	return err == nil && strings.HasSuffix(f.Source, "@"+filepath.Base(device))
}

// readableSecrets returns the names of the secrets among files that have not been overwritten completely.
func readableSecrets(files map[string][]byte) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool {
		hasContent := slices.ContainsFunc(files[name], func(b byte) bool { return b != 0 })
		return !isSecret(name) || !hasContent
	})
}

// complete verifies a seed whose secrets may have been moved. It returns the files as they were signed, without the
// withheld ones.
func (s *Sources) complete(files map[string][]byte, keys []crypto.PublicKey) (_ map[string][]byte, withheld []string, _ error) {
	if seed.Verify(files, keys) == nil {
		return files, nil, nil
	}
	moved := s.movedDigests()
	stored := s.storedSecrets()
	if seed.VerifyWith(files, moved, keys) != nil {
		moved = digestsOf(stored) // One damaged file must not cost the node its network.
	}
	if err := seed.VerifyWith(files, moved, keys); err != nil {
		return nil, nil, err
	}
	signed := maps.Clone(files)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		want, isMoved := moved[name]
		switch {
		case !isMoved, digest.Bytes(files[name]) == want:
		case digest.Bytes(stored[name]) == want:
			signed[name] = stored[name]
		default:
			delete(signed, name)
			withheld = append(withheld, name)
		}
	}
	return signed, withheld, nil
}

// digestsOf returns the digests of the secrets among files.
func digestsOf(files map[string][]byte) map[string]string {
	digests := map[string]string{}
	for _, name := range readableSecrets(files) {
		digests[name] = digest.Bytes(files[name])
	}
	return digests
}

// movedDigests accepts only digests of secrets, so that the file cannot hide node.hcl or a CA.
func (s *Sources) movedDigests() map[string]string {
	moved, err := digestsFormat.ReadFile(s.path(MovedPath))
	if err != nil {
		return nil
	}
	maps.DeleteFunc(moved, func(name, sum string) bool {
		isDigest := len(sum) == 64 && strings.Trim(sum, "0123456789abcdef") == ""
		return !isSecret(name) || !isDigest
	})
	return moved
}

// storedSecrets returns nil if the store does not give them.
func (s *Sources) storedSecrets() credential.Values {
	values, _ := keystore.Load(keystore.Store{Root: s.Root}, seedSecret, secretsFormat)
	return values
}
