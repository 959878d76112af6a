package keyfile

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Key is a directory key. It includes the keys that it has replaced, so that no file has to be encrypted again.
type Key struct {
	generations []*age.X25519Identity // the newest first
}

// Next returns a key whose new files the owners of k cannot open. The zero key gives the first key of a directory.
func (k Key) Next() (Key, error) {
	fresh, err := agekey.Generate()
	if err != nil {
		return Key{}, err
	}
	return Key{append([]*age.X25519Identity{fresh}, k.generations...)}, nil
}

// ParseKey reads what [Key.Reveal] returns. Its error quotes nothing.
func ParseKey(content []byte) (Key, error) {
	var k Key
	for word := range strings.FieldsSeq(string(content)) {
		generation, err := age.ParseX25519Identity(word)
		if err != nil {
			return Key{}, errors.New("it does not contain a directory key")
		}
		k.generations = append(k.generations, generation)
	}
	if len(k.generations) == 0 {
		return Key{}, errors.New("it is empty")
	}
	return k, nil
}

// Reveal returns the private key as an identity file of age.
func (k Key) Reveal() []byte {
	var content []byte
	for _, generation := range k.generations {
		content = fmt.Appendln(content, generation)
	}
	return content
}

// Recipient returns the public key for new files.
func (k Key) Recipient() string { return k.generations[0].Recipient().String() }

// upTo returns the key as it was when it had a recipient. An interrupted change may have left a later generation, which
// not every admin has got.
func (k Key) upTo(recipient string) (_ Key, found bool) {
	for i, generation := range k.generations {
		if generation.Recipient().String() == recipient {
			return Key{k.generations[i:]}, true
		}
	}
	return Key{}, false
}

func (k Key) identities() []age.Identity {
	var all []age.Identity
	for _, generation := range k.generations {
		all = append(all, generation)
	}
	return all
}

// ReadRecipient returns the public half of a folder's directory key.
func ReadRecipient(folder string) (string, error) {
	path := filepath.Join(folder, RecipientFile)
	content, err := text.ReadFileUpTo(path, maxKeyFile)
	if err != nil {
		return "", err
	}
	recipient, err := agekey.ParseX25519(strings.TrimSpace(string(content)))
	if err != nil {
		return "", hints.With(fmt.Errorf("%s does not contain one public key of age", path), "restore it from version control")
	}
	return recipient.String(), nil
}
