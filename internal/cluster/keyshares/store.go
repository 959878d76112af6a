package keyshares

import (
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// MaxDeposits limits the copies on a node, whose status lists them all.
const MaxDeposits = 1000

const proofSuffix = ".proof"

var proofFormat = stored.Format[Proof]{Schema: "strongroom.share-proof/v1"}

// Store keeps the encrypted shares of all holders, and deletes none. Each proof has a file of its own, so that a merge
// conflict over a date cannot damage an envelope.
type Store struct {
	folder Folder
	suffix string // of the envelopes' files
}

// NewStore returns the store in a directory, which is also a valid [Folder].
func NewStore(directory string) Store { return Store{Folder(directory), envelopeSuffix} }

// Deposits returns the store of the node below root. Its suffix keeps it apart from the envelopes of [Kept].
func Deposits(root string) Store { return Store{Kept(root), ".deposit"} }

// Path returns the file of an envelope.
func (s Store) Path(e Envelope) string { return s.stem(e) + s.suffix }

func (s Store) stem(e Envelope) string { return strings.TrimSuffix(s.folder.Path(e), envelopeSuffix) }

// List returns the intact copies, the oldest first, also with an error.
func (s Store) List() ([]Copy, error) {
	envelopes, err := s.folder.list(s.suffix)
	errs := []error{err}
	var all []Copy
	for _, e := range envelopes {
		if !e.IsStorable() || e.File != s.Path(e) { // The name contains a digest of the ciphertext.
			errs = append(errs, fmt.Errorf("%s does not contain the share that its name states", e.File))
			continue
		}
		proof, _ := proofFormat.ReadFile(s.stem(e) + proofSuffix) // A damaged proof counts as none.
		all = append(all, CopyOf(e, proof))
	}
	return all, errors.Join(errs...)
}

// Put writes a copy so that it survives a power cut. It replaces a damaged file, but none of a newer release.
func (s Store) Put(c Copy) error {
	present, err := ReadEnvelope(s.Path(c.Envelope))
	if errors.Is(err, stored.ErrNewer) {
		return err
	}
	isIntact := err == nil && CopyOf(present, Proof{}).Fingerprint == c.Fingerprint
	if !isIntact {
		if err := s.folder.put(c.Envelope, s.Path(c.Envelope)); err != nil {
			return err
		}
	}
	return proofFormat.WriteFile(s.stem(c.Envelope)+proofSuffix, c.Proof, 0o600)
}
