package snapshot

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// ErrOtherKey means that an archive is encrypted to none of the keys at hand.
var ErrOtherKey = errors.New("the backup is encrypted to other keys")

// IsEncryptedTo reports whether the manifest lists an age recipient.
func (m Manifest) IsEncryptedTo(recipient string) bool {
	return slices.Contains(m.Recipients, Fingerprint(recipient))
}

// Compare reads an archive to its end, and returns [ErrDamaged] unless it is what the manifest describes.
func (m Manifest) Compare(archive io.Reader) error {
	_, err := m.Inspect(archive, nil, true)
	return err
}

// Inspect is a faster [CheckFile] for an archive that a node has verified. It returns which shares the data requires.
//
// With identities, it decrypts the header, and also the rest if the manifest does not name the shares. With compareSum,
// it reads the archive to its end.
func (m Manifest) Inspect(archive io.Reader, identities []age.Identity, compareSum bool) (raftdata.Keys, error) {
	read := newCounter()
	archive = io.TeeReader(io.LimitReader(archive, m.Encrypted.Size+1), read)
	required, undecrypted := m.requiredKeys(archive, identities)
	if !compareSum {
		return required, undecrypted
	}
	if _, err := io.Copy(io.Discard, archive); err != nil {
		return required, err
	}
	return required, cmp.Or(m.compareSum(read.sum()), undecrypted)
}

func (m Manifest) requiredKeys(archive io.Reader, identities []age.Identity) (raftdata.Keys, error) {
	if len(identities) == 0 {
		return m.Keys, nil
	}
	plain, err := age.Decrypt(archive, identities...)
	if _, isOtherKey := errors.AsType[*age.NoIdentityMatchError](err); isOtherKey {
		return m.Keys, ErrOtherKey
	}
	if err != nil || m.Keys.Digest != "" {
		return m.Keys, err
	}
	var found details
	_, err = verifyInto(&found, plain)
	return found.keys, err
}

func (m Manifest) compareSum(read Sum) error {
	if read != m.Encrypted {
		return errNotAsManifest
	}
	return nil
}
