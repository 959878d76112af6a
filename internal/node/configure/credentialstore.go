package configure

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// credentialsSecret is the name of [storedChanges] in the node's store.
const credentialsSecret = "credentials"

// change is a value that replaces a credential of the source. Like a [kept] node.hcl, it counts only with a tag or a
// voucher. That also applies to an encrypted store, because anybody can seal a partition of their own to the TPM.
type change struct {
	Value []byte `json:"value"` // empty: the credential is removed
	// Instead contains the digests of the source's values, for this credential and those that it works together with.
	Instead map[string]string  `json:"instead_of"`
	Tags    []string           `json:"tags,omitempty"`
	Voucher *configsig.Voucher `json:"voucher,omitempty"`
}

// changes are all changes of a node's credentials.
type changes struct {
	ByName map[string]change `json:"changes"`
	// Operators are the values that the operators' CA was given, the oldest first. They lead from the source's CA to
	// the admins who have signed later changes.
	Operators []change `json:"operators,omitempty"`
}

func (c changes) names() []string { return slices.Sorted(maps.Keys(c.ByName)) }

func (c changes) clone() changes {
	byName := map[string]change{}
	maps.Copy(byName, c.ByName)
	return changes{ByName: byName, Operators: slices.Clone(c.Operators)}
}

// storedChanges lets credentials and node.hcl change in one step, although they are in two files: Next counts as soon
// as the node boots with the node.hcl whose digest is NextWith.
type storedChanges struct {
	Current  changes `json:"current"`
	Next     changes `json:"next,omitzero"`
	NextWith string  `json:"next_with,omitempty"`
}

func (s storedChanges) with(configDigest string) changes {
	if s.NextWith == configDigest {
		return s.Next.clone()
	}
	return s.Current.clone()
}

var (
	changesFormat = stored.Format[storedChanges]{Schema: "strongroom.credentials/v1", Identity: []string{"value"}, Secret: true}
	namesFormat   = stored.Format[[]string]{Schema: "strongroom.credential-names/v1", Implicit: true}
)

func readChanges(root string) (storedChanges, error) {
	s, err := keystore.Load(keystore.Store{Root: root}, credentialsSecret, changesFormat)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	return s, err
}

func (s storedChanges) write(root string) error {
	return keystore.Save(keystore.Store{Root: root}, credentialsSecret, changesFormat, s)
}

// save makes these the only changes that the node keeps.
func (c changes) save(root string) error {
	if err := c.saveNames(root); err != nil {
		return err
	}
	if len(c.ByName) == 0 && len(c.Operators) == 0 { // A kept node.hcl may depend on the operators.
		return keystore.Store{Root: root}.Remove(credentialsSecret)
	}
	return storedChanges{Current: c}.write(root)
}

func (c changes) saveNames(root string) error {
	if len(c.ByName) == 0 {
		return removeDurably(root, credential.NamesPath)
	}
	return namesFormat.WriteFile(filepath.Join(root, credential.NamesPath), c.names(), 0o600)
}

// listedChanges returns the names that the store should contain.
func listedChanges(root string) []string {
	names, _ := namesFormat.ReadFile(filepath.Join(root, credential.NamesPath))
	return slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(seed.Credentials(), name) })
}
