package inventory

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// SeedFiles returns node.hcl and the credentials of a machine that [Inventory.Check] has accepted. The machine gets
// them only once, so they must be complete, and its certificate must be one that the node will accept.
func (inv *Inventory) SeedFiles(m *Machine) (map[string][]byte, error) {
	files, err := inv.credentials(m)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %s: %w", inv.Path, m.at.Key("credentials").Start.Line, m.Name, err)
	}
	files[seed.Config] = m.NodeHCL
	return files, nil
}

// OutsideFiles returns the seed key and the credentials that the file names by an absolute path.
func (inv *Inventory) OutsideFiles() []string {
	return slices.Compact(slices.Sorted(slices.Values(inv.outside)))
}

// CredentialFiles returns the paths of a machine's credentials, by their names.
func (inv *Inventory) CredentialFiles(m *Machine) map[string]string {
	files := map[string]string{}
	for _, entry := range slices.Concat(inv.Credentials, m.Credentials) {
		names, paths, _ := seed.LocateCredentials([]string{entry}) // A missing file provides nothing.
		for i, name := range names {
			files[name] = paths[i]
		}
	}
	return files
}

// ReadCredentials reads and decrypts some of those files.
func (inv *Inventory) ReadCredentials(m *Machine, names []string) (credential.Values, error) {
	files := inv.CredentialFiles(m)
	var entries []string
	for _, name := range names {
		if files[name] == "" {
			return nil, fmt.Errorf("%s: %w", inv.Path, missingError([]string{name}))
		}
		entries = append(entries, name+"="+files[name])
	}
	values, _, err := seed.ReadCredentials(entries)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inv.Path, err)
	}
	return values, nil
}

func missingError(names []string) error {
	return hints.With(fmt.Errorf("node.hcl needs the credentials %s", strings.Join(names, ", ")), `add "`+names[0]+`=FILE" to credentials`)
}

func (inv *Inventory) credentials(m *Machine) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, list := range [][]string{inv.Credentials, m.Credentials} {
		read, _, err := seed.ReadCredentials(list)
		if err != nil {
			return nil, err
		}
		maps.Copy(files, read)
	}
	if missing := seed.Missing(m.references, files); missing != nil {
		return nil, missingError(missing)
	}
	if err := seed.CheckSize(files); err != nil {
		return nil, err
	}
	return files, validate.CheckCredentials(m.Config, files, time.Now())
}
