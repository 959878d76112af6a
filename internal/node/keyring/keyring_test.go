package keyring_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func encoded(t testing.TB, pairs int) []byte {
	cert, key := certtest.NewCA(t, certtest.Today()).Issue(certtest.Today(), "node.example", "removed.example", "other.example")
	pair := must.Get(keyring.NewPair(cert, reference.NewSecret(key), []string{"node.example", "Removed.example"}))
	ring := keyring.Keyring{Pairs: slices.Repeat([]keyring.Pair{pair}, pairs), Next: certtest.NewKey(t)}
	return must.Get(ring.Encode()).Reveal()
}

func TestNextNamesLackOnlyThoseRemovedFromTheConfiguration(t *testing.T) {
	got := must.Get(keyring.Decode(encoded(t, 1))).Pairs[0].NextNames([]string{"node.example", "10.0.0.1"})
	if want := []string{"node.example", "10.0.0.1", "other.example"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encoded(f, 2))
	f.Add([]byte(`{"pairs":[{}],"next":""}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		ring, err := keyring.Decode(content)
		if err != nil {
			return
		}
		once := must.Get(ring.Encode()).Reveal()
		twice := must.Get(must.Get(keyring.Decode(once)).Encode()).Reveal()
		if !bytes.Equal(once, twice) {
			t.Error("the keyring changes when it is read and written")
		}
	})
}

func BenchmarkDecode(b *testing.B) {
	content := encoded(b, 10)
	for b.Loop() {
		must.Get(keyring.Decode(content))
	}
}
