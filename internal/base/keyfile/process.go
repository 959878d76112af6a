package keyfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Variable passes a directory key to a child program.
const Variable = "STRONGROOM_DIRECTORY_KEY"

// process is what this program can decrypt with. Its lock also keeps two questions for a passphrase apart.
var process struct {
	sync.Mutex
	keys   []Key
	person func() ([]age.Identity, error)
}

// Start takes the parent's directory key out of the environment, so that no further program inherits it. person returns
// the user's private keys, and is called only for a folder whose key is not known yet. It must not use this package.
func Start(person func() ([]age.Identity, error)) error {
	process.Lock()
	process.person = person
	process.Unlock()

	inherited := os.Getenv(Variable)
	if inherited == "" {
		return nil
	}
	if err := os.Unsetenv(Variable); err != nil {
		return err
	}
	key, err := ParseKey([]byte(inherited))
	if err != nil {
		return hints.With(fmt.Errorf("%s: %w", Variable, err), "unset the variable")
	}
	Remember(key)
	return nil
}

// Remember lets this process use a key.
func Remember(key Key) {
	process.Lock()
	defer process.Unlock()
	process.keys = append(process.keys, key)
}

// Forget drops all keys, for a test that acts as several people in one process.
func Forget() {
	process.Lock()
	defer process.Unlock()
	process.keys = nil
}

// Open returns the directory key of a folder.
func Open(folder string) (Key, error) {
	recipient, err := ReadRecipient(folder)
	if err != nil {
		return Key{}, err
	}
	process.Lock()
	defer process.Unlock()
	for _, known := range process.keys {
		if key, found := known.upTo(recipient); found {
			return key, nil
		}
	}
	granted, err := openAsPerson(filepath.Join(folder, AdminsDir))
	if err != nil {
		return Key{}, fmt.Errorf("open the directory key: %w", err)
	}
	key, found := granted.upTo(recipient)
	if !found {
		return Key{}, hints.With(fmt.Errorf("your directory key is not the one in %s", filepath.Join(folder, RecipientFile)),
			"have another admin run imagebuild up, or restore the folder from version control")
	}
	process.keys = append(process.keys, key)
	return key, nil
}

func openAsPerson(admins string) (Key, error) {
	if process.person == nil {
		return Key{}, errors.New("this program has no private key of a person")
	}
	identities, err := process.person()
	if err != nil {
		return Key{}, err
	}
	entries, err := os.ReadDir(admins)
	if err != nil {
		return Key{}, err
	}
	var paths []string
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), Suffix) {
			paths = append(paths, filepath.Join(admins, entry.Name()))
		}
	}
	_, plain, err := DecryptFirst(paths, identities)
	if errors.Is(err, ErrOtherKey) {
		return Key{}, hints.With(fmt.Errorf("your private key opens no file in %s", admins),
			"set STRONGROOM_IDENTITY to the file with an admin's private key")
	}
	if err != nil {
		return Key{}, err
	}
	defer clear(plain)
	return ParseKey(plain)
}
