package raftdata

import (
	"encoding/json"
	"testing"

	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestKeysNameTheRekeyAlsoWithoutItsNonce(t *testing.T) {
	keyOf := func(userID string) []byte {
		public, _, err := pgpkey.NewEphemeral(userID)
		must.NoError(t, err)
		return public
	}
	named := keyOf(RekeyUserID + "ours")
	for name, c := range map[string]struct {
		nonce     string
		recipient []byte
		want      string
	}{
		"Vault":                       {"theirs", keyOf("strongroom"), "theirs"},
		"OpenBao 2.5":                 {"theirs", named, "ours"},
		"OpenBao 2.6":                 {"", named, "ours"},
		"a holder's key at the start": {"", []byte("another key"), ""},
	} {
		settings := must.Get(json.Marshal(map[string]any{"type": "shamir", "nonce": c.nonce, "pgp_keys": [][]byte{c.recipient}}))
		if got := must.Get(KeysOf(map[string][]byte{sealConfig: settings})); got.Rekey != c.want {
			t.Errorf("%s: the shares are of the rekey %q, want %q", name, got.Rekey, c.want)
		}
	}
}
