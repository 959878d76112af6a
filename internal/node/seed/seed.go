// Package seed writes and verifies seeds. A seed is a set of files that a platform hands to one machine without a
// network: node.hcl, credentials and network data. internal/node/source reads seeds on a node.
package seed

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/signature"
)

// The names of a seed's files. Credentials have their own names.
const (
	Config    = "node.hcl"
	Signature = "strongroom.sig"
)

// Label is the label of the volumes that [Image] writes.
const Label = "cidata"

// messageType keeps the signature of a seed from being valid for anything else.
const messageType = "application/vnd.strongroom.seed.v1"

// Image returns a volume with the files, which can be attached as a CD or as a disk. It is signed unless key is nil.
func Image(files map[string][]byte, key crypto.Signer) ([]byte, error) {
	if key != nil {
		made, err := signature.Sign(key, messageType, manifest(files, nil))
		if err != nil {
			return nil, fmt.Errorf("cannot sign the seed: %w", err)
		}
		files = maps.Clone(files)
		files[Signature] = []byte(base64.StdEncoding.EncodeToString(made) + "\n")
	}
	image, err := volume.WriteISO(Label, files)
	if err != nil {
		return nil, fmt.Errorf("cannot write the seed: %w", err)
	}
	return image, nil
}

// Text returns a volume as one line of text, for a channel that carries a single value.
func Text(image []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(image) // Writing to a buffer cannot fail.
	_ = w.Close()
	return append(base64.StdEncoding.AppendEncode(nil, b.Bytes()), '\n')
}

// Verify checks that one of the keys has signed exactly these files.
func Verify(files map[string][]byte, keys []crypto.PublicKey) error {
	return VerifyWith(files, nil, keys)
}

// VerifyWith is [Verify] for a seed in which some files were overwritten. Their digests count instead of their content.
func VerifyWith(files map[string][]byte, digests map[string]string, keys []crypto.PublicKey) error {
	encoded, signed := files[Signature]
	if !signed {
		return errors.New("it is not signed")
	}
	made, err := base64.StdEncoding.DecodeString(string(encoded))
	message := manifest(files, digests)
	for _, key := range keys {
		if err == nil && signature.Verify(key, messageType, message, made) == nil {
			return nil
		}
	}
	return errors.New("it was changed after it was signed, or signed with a key that the image does not have")
}

// manifest lists every file but the signature, as sha256sum does. Names contain no line breaks.
func manifest(files map[string][]byte, digests map[string]string) (list []byte) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if name != Signature {
			list = fmt.Appendf(list, "%s  %s\n", cmp.Or(digests[name], digest.Bytes(files[name])), name)
		}
	}
	return list
}
