// Package credentials gives one person of a cluster's directory a context, logins and, for an admin, the private keys.
//
// The person's own certificates lie beside their context file, and never in the directory.
package credentials

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"strings"
	"sync"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Access implements [clusterdir.Access]. It is safe for concurrent use.
type Access struct {
	// ContextFile replaces the default of [nodeclient.Path]. Set it before the first call.
	ContextFile string

	dir      clusterdir.Directory
	identity *holder.Identity
	grant    keys.Grant
	login    []byte // a provisioner's certificate for the server, with its key

	mu          sync.Mutex
	certificate []byte              // for the operator's API, with its key
	saved       time.Time           // when the certificate was last written
	generation  string              // of the keys at that time
	issuers     []*x509.Certificate // the operators' CAs at that time
	cluster     clusterdir.Cluster
	proxy       string // of the context
}

// Open finds out whose private key this is, and writes nothing. For an admin, [keyfile.Read] then opens the directory's files.
func Open(dir clusterdir.Directory, identity *holder.Identity) (*Access, error) {
	grant, content, err := keys.Identify(dir, identity)
	if err != nil {
		return nil, err
	}
	a := &Access{dir: dir, identity: identity, grant: grant}
	if grant.Role != operator.Admin {
		a.certificate, a.login = keys.SplitGrant(content)
		return a, nil
	}
	defer clear(content)
	key, err := keyfile.ParseKey(content)
	if err != nil {
		return nil, fmt.Errorf("the file of %s in %s: %w", grant.Name, a.folder(), err)
	}
	keyfile.Remember(key)
	return a, nil
}

func (a *Access) folder() string { return a.dir.Path(clusterdir.KeysDir) }

// Person implements [clusterdir.Access].
func (a *Access) Person() (string, operator.Role) { return a.grant.Name, a.grant.Role }

// Context returns the name of the person's context.
func (a *Access) Context() string { return a.grant.Context }

// Identity implements [clusterdir.Access].
func (a *Access) Identity() *holder.Identity { return a.identity }

func (a *Access) requireAdmin(action string) error {
	if a.grant.Role == operator.Admin {
		return nil
	}
	return hints.With(fmt.Errorf("only an admin of %s can %s, and %s is a %s", a.dir, action, a.grant.Name, a.grant.Role),
		"ask an admin, or name an admin's private key with --identity")
}

func (a *Access) directoryKey() (keyfile.Key, error) {
	if err := a.requireAdmin("use its private keys"); err != nil {
		return keyfile.Key{}, err
	}
	return keyfile.Open(a.folder())
}

// Environment implements [clusterdir.Access]. All paths are absolute.
func (a *Access) Environment(withKeys bool) ([]string, error) {
	contexts, err := a.contextFile()
	if err != nil {
		return nil, err
	}
	variables := []string{nodeclient.FileVariable + "=" + contexts, nodeclient.ContextVariable + "=" + a.grant.Context}
	if file := a.identity.NamedFile(); file != "" {
		variables = append(variables, holder.IdentityVariable+"="+file)
	}
	if !withKeys {
		return variables, nil
	}
	key, err := a.directoryKey()
	if err != nil {
		return nil, err
	}
	return append(variables, keyfile.Variable+"="+strings.Join(strings.Fields(string(key.Reveal())), " ")), nil
}

// ReadSecret implements [clusterdir.Access].
func (a *Access) ReadSecret(name string) ([]byte, error) {
	if err := cmp.Or(keys.CheckSecretName(name), a.requireAdmin("read "+name)); err != nil {
		return nil, err
	}
	return keyfile.Read(a.dir.Path(name))
}

// WriteSecret implements [clusterdir.Access].
func (a *Access) WriteSecret(name string, content []byte) error {
	if err := keys.CheckSecretName(name); err != nil {
		return err
	}
	key, err := a.directoryKey()
	if err != nil {
		return err
	}
	encrypted, err := keyfile.Encrypt(content, key.Recipient())
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(a.dir.Path(name), encrypted, 0o644, atomicfile.Durable)
}

// ReadIdentities decrypts an age key of the directory, such as [clusterdir.BackupKey].
func ReadIdentities(r *clusterdir.Run, name string) ([]age.Identity, error) {
	key, err := r.Access.ReadSecret(name)
	if err != nil {
		return nil, err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(key))
	if err != nil { // It may quote the key.
		return nil, fmt.Errorf("%s contains no age identity", r.Dir.Path(name))
	}
	return identities, nil
}
