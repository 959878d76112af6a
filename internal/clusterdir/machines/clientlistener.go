package machines

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// listenerDigests returns a digest of the files of client_listener for each machine that has some, by its name. As a comment
// in node.hcl, it makes a node outdated when one of the files changes. It takes no key, so everybody gets the same.
func listenerDigests(inv *inventory.Inventory) map[string]string {
	digests := map[string]string{}
	for _, m := range inv.Machines {
		if m.Config.ClientListener.Credentials() == nil {
			continue
		}
		files := inv.ClientListenerFiles(&m)
		var all []byte
		for _, name := range slices.Sorted(maps.Keys(files)) {
			content, _ := text.ReadFile(files[name]) // CheckClientListener reports it.
			all = slices.Concat(all, []byte(name), content)
		}
		digests[m.Name] = clusterdir.DigestOfText(all)
	}
	return digests
}

// ClientListenerCredentials returns the values that a node must get together with its node.hcl.
func (s *Inventory) ClientListenerCredentials(n clusterdir.Node) (credential.Values, error) {
	for _, m := range s.Written.Machines {
		if m.Address == n.InventoryAddress() {
			return s.Written.ClientListenerCredentials(&m)
		}
	}
	return nil, nil
}

// CheckClientListener returns why the nodes or their clients would refuse the files of client_listener. The dates of a
// certificate that is already in use do not count, so that it does not hold up other changes. It also refuses an API
// listener that keeps the admins out, which [Open] accepts so that such a cluster can still be unsealed and repaired.
func (s *Inventory) CheckClientListener(v clusterdir.View) error {
	for _, m := range s.Written.Machines {
		if err := s.checkAdminsLogIn(&m); err != nil {
			return fmt.Errorf("%s: %w", s.path, err)
		}
		values, err := s.Written.ClientListenerCredentials(&m)
		if err != nil {
			return err
		}
		if err := s.checkEncrypted(s.Written.ClientListenerFiles(&m)); err != nil {
			return err
		}
		now := time.Now()
		if isInUse(m.Config.ClientListener, values, v) {
			now = time.Time{}
		}
		if err := validate.CheckClientListener(m.Config, values, now); err != nil {
			files := slices.Sorted(maps.Values(s.Written.ClientListenerFiles(&m)))
			return fmt.Errorf("%s, with %s: %w", s.path, strings.Join(files, ", "), err)
		}
	}
	return nil
}

// checkEncrypted refuses a secret that would be committed as it is.
func (s *Inventory) checkEncrypted(files map[string]string) error {
	for name, path := range files {
		relative, err := filepath.Rel(string(s.dir), path)
		isInDirectory := err == nil && filepath.IsLocal(relative)
		if !credential.IsSecret(name) || !isInDirectory {
			continue
		}
		content, err := text.ReadFile(path)
		if err != nil {
			return err
		}
		if !keyfile.IsEncrypted(content) {
			recipient := s.dir.Path(clusterdir.KeysDir + "/" + keyfile.RecipientFile)
			encrypted := s.dir.Path(clusterdir.KeysDir + "/" + strings.TrimSuffix(filepath.Base(path), keyfile.Suffix) + keyfile.Suffix)
			return hints.With(fmt.Errorf("%s is a secret, and is not encrypted", path),
				"move it out of the directory, run "+hints.Quote("age", "-a", "-R", recipient, "-o", encrypted, "FILE")+
					" on it, and name the result in credentials")
		}
	}
	return nil
}

// isInUse reports whether a node lists the end date of the listener's certificate.
func isInUse(listener *node.ClientListener, values credential.Values, v clusterdir.View) bool {
	if listener == nil {
		return false
	}
	_, name := listener.Cert.Split()
	chain, err := certificates.Parse(values[name])
	if err != nil {
		return false
	}
	isSame := func(e expiry.Entry) bool {
		return e.Name == expiry.ClientListenerName && e.Expires.Equal(chain[0].NotAfter)
	}
	return slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return n.Answers() && slices.ContainsFunc(n.Status.Expiry, isSame) })
}
