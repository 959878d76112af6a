package keystore

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
)

// fileFormat is the encryption of a file. Version 1 is the nonce, the ciphertext and the tag of AES-GCM, without a header.
var fileFormat = stored.Format[struct{}]{Schema: "strongroom.node-secret/v1", Implicit: true, Secret: true}

// refuseNewer keeps a file of a later release from being taken for a damaged one, and replaced.
func refuseNewer(path string) error {
	content, _ := text.ReadFileUpTo(path, MaxSize+overhead) // The caller reports a file that it needs and cannot read.
	if _, err := fileFormat.Decode(content); errors.Is(err, stored.ErrNewer) {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// Load reads a secret that is a document.
func Load[T any](s Store, name string, format stored.Format[T]) (T, error) {
	content, err := s.Read(name)
	if err != nil {
		var zero T
		return zero, err
	}
	value, err := format.Decode(content)
	if err != nil {
		return value, fmt.Errorf("cannot read the node's secret %s: %w", name, err)
	}
	return value, nil
}

// Save writes a secret that is a document, and keeps its unknown fields.
func Save[T any](s Store, name string, format stored.Format[T], value T) error {
	previous, _ := s.Read(name) // A damaged secret is replaced, and Write reports a locked store.
	content, err := format.Encode(value, previous)
	if err != nil {
		return fmt.Errorf("cannot write the node's secret %s: %w", name, err)
	}
	return s.Write(name, content)
}
