package raftdata

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
)

// Keys identifies the key shares that a server's data requires. The server's API does not reveal that. It is zero if the
// server has no data.
type Keys struct {
	Shamir bool `json:"shamir,omitempty"` // the shares are unseal keys, and not recovery keys
	// Rekey is the nonce of the rekey that has made the shares, and empty for the first ones. A change of the seal keeps it.
	Rekey string `json:"rekey,omitempty"`
	// Digest is the SHA-256 of the encrypted key that the shares open or are compared with.
	Digest string `json:"digest,omitempty"`
}

// The entries that a sealed server must be able to read, and therefore stores outside its barrier.
const (
	dataBucket     = "data"
	sealConfig     = "core/seal-config"
	recoveryConfig = "core/recovery-config"
	storedKeys     = "core/hsm/barrier-unseal-keys"
	recoveryKey    = "core/recovery-key"
)

type sealSettings struct {
	Type      string `json:"type"`
	Nonce     string `json:"nonce"`
	Threshold int    `json:"secret_threshold"`
}

func readKeys(b bolt, s *State) error {
	seal, err := readSealSettings(b, sealConfig)
	if err != nil || seal == nil {
		return err
	}
	shamir := seal.Type == "shamir" || seal.Type == ""
	entry := storedKeys
	if !shamir {
		entry = recoveryKey
		seal, err = readSealSettings(b, recoveryConfig)
		if err != nil || seal == nil {
			return err
		}
	}
	_, encrypted, err := b.get(dataBucket, []byte(entry))
	if err != nil {
		return err
	}
	sum := sha256.Sum256(encrypted)
	s.Keys = Keys{Shamir: shamir, Rekey: seal.Nonce, Digest: hex.EncodeToString(sum[:])}
	s.barrier = Barrier{Keys: s.Keys, Threshold: seal.Threshold, rootKey: string(encrypted)}
	return nil
}

// readSealSettings returns nil if the entry does not exist.
func readSealSettings(b bolt, entry string) (*sealSettings, error) {
	_, value, err := b.get(dataBucket, []byte(entry))
	if err != nil || value == nil {
		return nil, err
	}
	var settings sealSettings
	if err := json.Unmarshal(value, &settings); err != nil {
		return nil, fmt.Errorf("%s: %w", entry, err)
	}
	return &settings, nil
}
