package platformtest

import (
	"maps"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// AddPublicKeys adds what a provider reads in the folder of keys. The only admin and holder is alice.
func AddPublicKeys(files map[string][]byte) {
	alice := NewPublicKey()
	maps.Copy(files, map[string][]byte{
		"keys/admins/alice.pub":      alice,
		"keys/holders/alice.pub":     alice,
		clusterdir.ThresholdFile:     []byte("1\n"),
		clusterdir.BackupPublicKey:   NewPublicKey(),
		clusterdir.RecoveryPublicKey: NewPublicKey(),
		clusterdir.GrantsFile:        []byte(`{"directory": "prod"}`),
	})
}

// NewPublicKey returns the public half of a new age key.
func NewPublicKey() []byte {
	return []byte(must.Get(agekey.Generate()).Recipient().String())
}
