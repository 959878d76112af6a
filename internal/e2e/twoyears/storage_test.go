package twoyears

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// This file has the server's formats. The oracle reads the snapshots of real servers with it, and the model writes them.

const (
	sealEntry        = "core/seal-config"
	rootKeyEntry     = "core/hsm/barrier-unseal-keys"
	recoveryEntry    = "core/recovery-config"
	recoveryKeyEntry = "core/recovery-key"
	keyringEntry     = "core/keyring"
	// barrierHeader is the first term of the keyring, and the version of the format.
	barrierHeader = "\x00\x00\x00\x01\x02"
)

// storage contains a server's entries, by path.
type storage map[string][]byte

// keyring gains a data key with each rekey.
type keyring struct{ Keys []dataKey }

type dataKey struct{ Value []byte }

func gcm(key []byte) cipher.AEAD {
	return must.Get(cipher.NewGCMWithRandomNonce(must.Get(aes.NewCipher(key))))
}

func randomKey() []byte {
	key := make([]byte, 32)
	rand.Read(key)
	return key
}

func toJSON(value any) []byte { return must.Get(json.Marshal(value)) }

// decrypt returns the entries within the barrier.
func (s storage) decrypt(rootKey []byte) storage {
	open := func(key []byte, name string) ([]byte, error) {
		afterHeader := s[name][min(len(barrierHeader), len(s[name])):]
		return gcm(key).Open(nil, nil, afterHeader, []byte(name))
	}
	var ring keyring
	must.Do(json.Unmarshal(must.Get(open(rootKey, keyringEntry)), &ring))
	plain := storage{}
	for name := range s {
		for _, key := range ring.Keys {
			if value, err := open(key.Value, name); err == nil {
				plain[name] = value
			}
		}
	}
	return plain
}

func (s storage) encrypt(rootKey []byte) storage {
	ring := keyring{Keys: []dataKey{{randomKey()}}}
	encrypted := storage{keyringEntry: gcm(rootKey).Seal([]byte(barrierHeader), nil, toJSON(ring), []byte(keyringEntry))}
	for name, value := range s {
		encrypted[name] = gcm(ring.Keys[0].Value).Seal([]byte(barrierHeader), nil, value, []byte(name))
	}
	return encrypted
}

// wrapRootKey returns the value of [rootKeyEntry], and the shares that decrypt it.
func wrapRootKey(rootKey []byte, threshold, count int) (wrapped []byte, made [][]byte) {
	// Shamir's scheme: random shares determine the key, and each further share is another point of their polynomial.
	for x := range threshold {
		made = append(made, append(randomKey(), byte(x+1)))
	}
	for x := threshold; x < count; x++ {
		made = append(made, shareAt(byte(x+1), made[:threshold]))
	}
	key := keyshares.Combine(made)[:32]
	return sealRootKey(rootKey, gcm(key)), made
}

// shareAt moves the origin to x, because Combine evaluates the polynomial there.
func shareAt(x byte, known [][]byte) []byte {
	var moved [][]byte
	for _, share := range known {
		moved = append(moved, append(slices.Clone(share[:32]), share[32]^x))
	}
	return append(keyshares.Combine(moved), x)
}

var errWrongShares = errors.New("cipher: message authentication failed")

func unwrapRootKey(wrapped []byte, given []string) ([]byte, error) {
	var decoded [][]byte
	for _, share := range given {
		decoded = append(decoded, must.Get(keyshares.Decode([]byte(share))))
	}
	key := keyshares.Combine(decoded)
	if key == nil {
		return nil, errWrongShares
	}
	return openRootKey(wrapped, func(encrypted []byte) ([]byte, error) { return gcm(key[:32]).Open(nil, nil, encrypted, nil) })
}

func sealRootKey(rootKey []byte, with cipher.AEAD) []byte {
	return appendField(nil, 1, with.Seal(nil, nil, toJSON([][]byte{rootKey}), nil))
}

func openRootKey(wrapped []byte, decrypt func([]byte) ([]byte, error)) ([]byte, error) {
	encrypted, _ := cutField(wrapped)
	plain, err := decrypt(encrypted)
	if err != nil {
		return nil, err
	}
	var keys [][]byte
	must.Do(json.Unmarshal(plain, &keys))
	return keys[0], nil
}

func withShare(given []string, share string) []string {
	if slices.Contains(given, share) {
		return given
	}
	return append(given, share)
}

// These four functions write and read the length-delimited fields of protobuf.

func appendSized(to, value []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(value))), value...)
}

func appendField(to []byte, number byte, value []byte) []byte {
	return appendSized(append(to, number<<3|2), value)
}

func cutSized(from []byte) (value, rest []byte) {
	size, used := binary.Uvarint(from)
	return from[used:][:size], from[used:][size:]
}

func cutField(message []byte) (value, rest []byte) {
	if len(message) == 0 {
		return nil, nil
	}
	return cutSized(message[1:])
}

func readSnapshot(r io.Reader) storage {
	files := tar.NewReader(must.Get(gzip.NewReader(r)))
	for must.Get(files.Next()).Name != "state.bin" {
	}
	entries := storage{}
	for state := must.Get(io.ReadAll(files)); len(state) > 0; {
		var entry []byte
		entry, state = cutSized(state)
		name, rest := cutField(entry)
		entries[string(name)], _ = cutField(rest)
	}
	return entries
}

func (s storage) snapshot() io.Reader {
	var state []byte
	for name, value := range s {
		state = appendSized(state, appendField(appendField(nil, 1, []byte(name)), 2, value))
	}
	meta := toJSON(object{"Index": time.Now().Unix(), "Term": 1, "Size": len(state)})
	var archive bytes.Buffer
	packed := must.Get(gzip.NewWriterLevel(&archive, gzip.NoCompression))
	files := tar.NewWriter(packed)
	add := func(name string, content []byte) {
		must.Do(files.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}))
		must.Get(files.Write(content))
	}
	add("meta.json", meta)
	add("state.bin", state)
	add("SHA256SUMS", fmt.Appendf(nil, "%s  meta.json\n%s  state.bin\n", digest.Bytes(meta), digest.Bytes(state)))
	must.Do(errors.Join(files.Close(), packed.Close()))
	return &archive
}
