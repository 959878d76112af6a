package inventory

import (
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// ClientListenerFiles returns the paths of the credentials that a machine's client_listener refers to, by their names.
// It leaves out those that the inventory does not provide.
func (inv *Inventory) ClientListenerFiles(m *Machine) map[string]string {
	needed := m.Config.ClientListener.Credentials()
	files := map[string]string{}
	for _, entry := range slices.Concat(inv.Credentials, m.Credentials) {
		names, paths, _ := seed.LocateCredentials([]string{entry}) // A missing file provides nothing.
		for i, name := range names {
			if slices.Contains(needed, name) {
				files[name] = paths[i]
			}
		}
	}
	return files
}

// ClientListenerCredentials reads and decrypts those files. It returns no values for a machine without the block.
func (inv *Inventory) ClientListenerCredentials(m *Machine) (credential.Values, error) {
	files := inv.ClientListenerFiles(m)
	for _, name := range m.Config.ClientListener.Credentials() {
		if files[name] == "" {
			return nil, hints.With(fmt.Errorf("%s: client_listener needs the credential %s", inv.Path, name),
				`add "`+name+`=FILE" to credentials`)
		}
	}
	var entries []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		entries = append(entries, name+"="+files[name])
	}
	values, _, err := seed.ReadCredentials(entries)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inv.Path, err)
	}
	return values, nil
}
