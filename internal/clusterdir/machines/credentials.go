package machines

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// unknownVersion is that of a secret which is not encrypted, because a digest would let others guess it.
const unknownVersion = "unknown"

// credentialVersions returns those of each machine that has any, by its name. It takes no key, so everybody gets the same.
// It leaves out the directory's own CAs, which package lockout sends in an order that keeps the admins in.
func (s *Inventory) credentialVersions(inv *inventory.Inventory) map[string]credential.Versions {
	all := map[string]credential.Versions{}
	for _, m := range inv.Machines {
		versions := credential.Versions{}
		for name, path := range inv.CredentialFiles(&m) {
			if path != s.ownCAs()[name] {
				versions[name] = versionOf(name, path)
			}
		}
		if len(versions) > 0 {
			all[m.Name] = versions
		}
	}
	return all
}

func (s *Inventory) ownCAs() map[string]string {
	return map[string]string{node.CredentialCA: s.dir.Path(clusterdir.ClusterCA), node.CredentialOperatorCA: s.dir.Path(clusterdir.OperatorCA)}
}

func (s *Inventory) sendsOwnCAs() bool {
	for _, m := range s.Written.Machines {
		files := s.Written.CredentialFiles(&m)
		for name, path := range s.ownCAs() {
			isInUse := slices.Contains(m.Config.References(), node.Reference("credential:"+name))
			if files[name] != path || !isInUse {
				return false
			}
		}
	}
	return true
}

func versionOf(name, path string) string {
	content, _ := text.ReadFileUpTo(path, 2*seed.MaxCredentials) // The step that needs the file reports the error.
	if credential.IsSecret(name) && !keyfile.IsEncrypted(content) {
		return unknownVersion
	}
	return clusterdir.DigestOfText(content)[:16]
}

// compareCredentials names the files whose changes nobody would notice. A key changes with its certificate.
func (s *Inventory) compareCredentials() derived.Differences {
	unnoticed := map[string]bool{}
	versions := s.credentialVersions(s.Written)
	for _, m := range s.Written.Machines {
		files := s.Written.CredentialFiles(&m)
		for name, version := range versions[m.Name] {
			hasCertificate := files[strings.TrimSuffix(name, "key")+"crt"] != ""
			if version == unknownVersion && !hasCertificate {
				unnoticed[files[name]] = true
			}
		}
	}
	var all derived.Differences
	for _, path := range slices.Sorted(maps.Keys(unnoticed)) {
		if _, missing := os.Stat(path); missing == nil { // Otherwise the path may be a secret that was written in its place.
			problem := fmt.Errorf("%s is not encrypted, so up cannot tell whether the nodes have its content", path)
			all = append(all, derived.Difference{Err: hints.With(problem, s.encryptionHint(path)), Effect: derived.NeedsEdit})
		}
	}
	return all
}

// Credentials returns the values of some credentials of a node.
func (s *Inventory) Credentials(n clusterdir.Node, names []string) (credential.Values, error) {
	for _, m := range s.Written.Machines {
		if m.Address == n.InventoryAddress() {
			return s.readCredentials(&m, names)
		}
	}
	return nil, nil
}

func (s *Inventory) readCredentials(m *inventory.Machine, names []string) (credential.Values, error) {
	values, err := s.Written.ReadCredentials(m, names)
	if err != nil {
		return nil, err
	}
	files := s.Written.CredentialFiles(m)
	for _, name := range names {
		if err := s.checkEncrypted(name, files[name]); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// checkEncrypted refuses a secret that would be committed as it is.
func (s *Inventory) checkEncrypted(name, path string) error {
	relative, err := filepath.Rel(string(s.dir), path)
	isInDirectory := err == nil && filepath.IsLocal(relative)
	if !isInDirectory || versionOf(name, path) != unknownVersion {
		return nil
	}
	return hints.With(fmt.Errorf("%s is a secret, and is not encrypted", path), "move it out of the directory, "+s.encryptionHint(path))
}

func (s *Inventory) encryptionHint(path string) string {
	recipient := s.dir.Path(clusterdir.KeysDir + "/" + keyfile.RecipientFile)
	encrypted := s.dir.Path(clusterdir.KeysDir + "/" + strings.TrimSuffix(filepath.Base(path), keyfile.Suffix) + keyfile.Suffix)
	return "run " + hints.Quote("age", "-a", "-R", recipient, "-o", encrypted, "FILE") + " on it, and name the result in credentials"
}
