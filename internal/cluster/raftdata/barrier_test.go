package raftdata

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestBarrierOpensInBothFormatsWithItsKeyAlone(t *testing.T) {
	key := bytes.Repeat([]byte{7}, 32)
	field := func(number protowire.Number, value []byte) string {
		return string(protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value))
	}
	aead := must.Get(cipher.NewGCMWithRandomNonce(must.Get(aes.NewCipher(key))))
	blob := field(1, aead.Seal(nil, nil, []byte("the root key"), nil))
	for _, stored := range []string{blob, multiWrap + "size" + field(2, []byte(blob))} {
		b := Barrier{Keys: Keys{Shamir: true}, rootKey: stored}
		if !b.OpensWith(key) || b.OpensWith(make([]byte, 32)) {
			t.Errorf("%q does not tell its key from another", stored)
		}
	}
}

func FuzzBarrier(f *testing.F) {
	f.Add(multiWrap + "size\x12\x03\x0a\x01x")
	f.Fuzz(func(t *testing.T, stored string) {
		if (Barrier{Keys: Keys{Shamir: true}, rootKey: stored}).OpensWith(make([]byte, 32)) {
			t.Error("arbitrary bytes open with a key")
		}
	})
}
