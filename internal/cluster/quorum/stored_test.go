package quorum

import (
	"encoding/json"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldLockIsRewrittenWhole(t *testing.T) {
	key := Key[lock]{Path: LockPath}
	surface.Stored(t, "cbeeee6f/kv/retire.json", key.format(), func(content []byte) ([]byte, error) {
		key.API = quorumtest.New("a")
		must.NoError(t, key.API.Write(t.Context(), LockPath, map[string]json.RawMessage{"data": content}, new(any)))
		if err := key.Read(t.Context()); err != nil {
			return nil, err
		}
		for range 2 { // A renewal does not read first.
			must.NoError(t, key.Write(t.Context(), key.Value))
		}
		content, _, err := key.get(t.Context())
		return content, err
	})
}
