package raftdata

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/pgpkey"
)

// Keys identifies the key shares that a server's data requires. The server's API does not reveal that. It is zero if the
// server has no data.
type Keys struct {
	Shamir bool `json:"shamir,omitempty"` // the shares are unseal keys, and not recovery keys
	// Rekey is the id of the rekey that has made the shares, and empty for the first ones. A change of the seal keeps it.
	Rekey string `json:"rekey,omitempty"`
	// Digest is the SHA-256 of the encrypted key that the shares open or are compared with.
	Digest string `json:"digest,omitempty"`
	// Tear is set only by the step [ReadKeys].
	Tear Tear `json:"tear,omitzero"`
}

// The entries that a sealed server must be able to read, and therefore stores outside its barrier.
const (
	dataBucket     = "data"
	sealConfig     = "core/seal-config"
	recoveryConfig = "core/recovery-config"
	storedKeys     = "core/hsm/barrier-unseal-keys"
	recoveryKey    = "core/recovery-key"
)

// Entries within the barrier, of which only the names can be read.
const (
	clusterInfo    = "core/cluster/local/info"
	vaultRootKey   = "core/master"
	openBaoRootKey = "core/root-key"
)

func isShamir(sealType string) bool { return sealType == "shamir" || sealType == "" }

// rekeyedEntries returns the first and the last entry that a rekey writes.
func rekeyedEntries(shamir bool) (key, settings string) {
	if shamir {
		return storedKeys, sealConfig
	}
	return recoveryKey, recoveryConfig
}

type sealSettings struct {
	Type      string `json:"type"`
	Nonce     string `json:"nonce"`
	Threshold int    `json:"secret_threshold"`
	// Recipients are the OpenPGP keys to which the server has encrypted the shares, in Base64.
	Recipients []string `json:"pgp_keys"`
}

// RekeyUserID precedes the id of a rekey in the user id of its OpenPGP key. That is how the data of OpenBao names the
// rekey, because OpenBao 2.6 and later do not store its nonce.
const RekeyUserID = "strongroom rekey "

// rekey returns the value for [Keys.Rekey].
func (s sealSettings) rekey() string {
	if len(s.Recipients) == 0 {
		return s.Nonce
	}
	public, _ := base64.StdEncoding.DecodeString(s.Recipients[0]) // Then it is not our key.
	if id, isOurs := strings.CutPrefix(pgpkey.UserID(public), RekeyUserID); isOurs {
		return id
	}
	return s.Nonce
}

// entryReader returns nil for an entry that does not exist.
type entryReader func(name string) ([]byte, error)

func (b bolt) storageEntry(name string) ([]byte, error) {
	_, value, err := b.get(dataBucket, []byte(name))
	return value, err
}

// DescribesKeys reports whether [KeysOf] needs a storage entry.
func DescribesKeys(name string) bool {
	return name == sealConfig || name == storedKeys || name == recoveryConfig || name == recoveryKey
}

// KeysOf returns the shares that a snapshot with these storage entries requires.
func KeysOf(entries map[string][]byte) (Keys, error) {
	var s State
	err := readKeysFrom(func(name string) ([]byte, error) { return entries[name], nil }, &s)
	return s.Keys, err
}

func readKeys(b bolt, s *State) error { return readKeysFrom(b.storageEntry, s) }

func readKeysFrom(read entryReader, s *State) error {
	seal, err := readSealSettings(read, sealConfig)
	if err != nil || seal == nil {
		return err
	}
	shamir := isShamir(seal.Type)
	entry, settings := rekeyedEntries(shamir)
	seal, err = readSealSettings(read, settings)
	if err != nil || seal == nil {
		return err
	}
	encrypted, err := read(entry)
	if err != nil {
		return err
	}
	s.Keys = Keys{Shamir: shamir, Rekey: seal.rekey(), Digest: digest(encrypted)}
	s.barrier = Barrier{Keys: s.Keys, Threshold: seal.Threshold, rootKey: string(encrypted)}
	return nil
}

func digest(value []byte) string {
	sum := sha256.Sum256(value)
	return hex.EncodeToString(sum[:])
}

// readKeyEntries sets all fields but Threshold, which [readKeys] reads.
func readKeyEntries(b bolt) (KeyEntries, error) {
	seal, err := readSealSettings(b.storageEntry, sealConfig)
	if err != nil || seal == nil {
		return KeyEntries{}, err
	}
	key, settings := rekeyedEntries(isShamir(seal.Type))
	digests := map[string]string{}
	for _, name := range []string{clusterInfo, key, settings, storedKeys, openBaoRootKey} {
		_, value, err := b.get(dataBucket, []byte(name))
		if err != nil {
			return KeyEntries{}, err
		}
		if value != nil {
			digests[name] = digest(value)
		}
	}
	return KeyEntries{Seal: seal.Type, RotatesRoot: digests[openBaoRootKey] != "",
		Cluster: digests[clusterInfo], Key: digests[key], Settings: digests[settings], RootKey: digests[storedKeys]}, nil
}

// readSealSettings returns nil if the entry does not exist.
func readSealSettings(read entryReader, entry string) (*sealSettings, error) {
	value, err := read(entry)
	if err != nil || value == nil {
		return nil, err
	}
	var settings sealSettings
	if err := json.Unmarshal(value, &settings); err != nil {
		return nil, fmt.Errorf("%s: %w", entry, err)
	}
	return &settings, nil
}
