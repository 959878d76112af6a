package credentials

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

const (
	// ownLifetime is the lifetime of the certificates that admins issue to themselves.
	ownLifetime = 24 * time.Hour
	// refreshAfter leaves each command of a long run most of that lifetime.
	refreshAfter = time.Hour

	operatorFile = "operator.pem"
)

func (a *Access) contextFile() (string, error) {
	path, err := nodeclient.Path(a.ContextFile)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

// OwnPath returns the path of one of this person's files for this cluster, and makes its folder.
func (a *Access) OwnPath(name string) (string, error) {
	contexts, err := a.contextFile()
	if err != nil {
		return "", err
	}
	dir, err := os.Stat(string(a.dir))
	if err != nil {
		return "", err
	}
	if isInside(dir, filepath.Dir(contexts)) {
		return "", hints.With(fmt.Errorf("the context file %s is inside %s, where your private keys could be committed", contexts, a.dir),
			"name a file elsewhere with --context-file")
	}
	path := filepath.Join(filepath.Dir(contexts), "access", a.grant.Context, name)
	return path, os.MkdirAll(filepath.Dir(path), 0o700)
}

// isInside follows the links in an absolute path, which need not exist.
func isInside(dir fs.FileInfo, path string) bool {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if info, err := os.Stat(path); err == nil && os.SameFile(dir, info) {
		return true
	}
	parent := filepath.Dir(path)
	return parent != path && isInside(dir, parent)
}

func (a *Access) saveOwn(name string, content []byte) (path string, err error) {
	path, err = a.OwnPath(name)
	if err != nil {
		return "", err
	}
	return path, atomicfile.WriteFile(path, content, 0o600)
}

// Connect implements [clusterdir.Access]. The context keeps its server name and its nodes if none are given.
func (a *Access) Connect(cluster clusterdir.Cluster, location clusterdir.Location) (*nodeclient.Session, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	contexts, err := a.contextFile()
	if err != nil {
		return nil, err
	}
	certificate, err := a.refreshCertificate()
	if err != nil {
		return nil, err
	}
	err = nodeclient.Update(contexts, func(f *nodeclient.File) error {
		c := cmp.Or(f.Contexts[a.grant.Context], &nodeclient.Context{})
		f.Contexts[a.grant.Context] = c
		c.Certificate = certificate
		c.ServerName = cmp.Or(cluster.Hostname, c.ServerName)
		if err := a.trustCA(c, filepath.Dir(contexts)); err != nil {
			return err
		}
		a.cluster = cluster
		a.cluster.Hostname = c.ServerName
		if len(location.Nodes) > 0 {
			if err := c.Follow(location.Nodes); err != nil {
				return err
			}
		}
		// This comes last, because it records the choice, which a refusal would keep out of the context.
		err := a.chooseProxy(c, location)
		a.proxy = c.Proxy
		return err
	})
	if err != nil {
		return nil, err
	}
	return a.openSession(contexts)
}

// refreshCertificate returns the file with a valid certificate for the operator's API.
func (a *Access) refreshCertificate() (path string, err error) {
	generation := keys.Generation(a.dir)
	if time.Since(a.saved) < refreshAfter && generation == a.generation {
		return a.OwnPath(operatorFile)
	}
	a.issuers, _, _ = pki.ReadCertificates(a.dir.Path(clusterdir.OperatorCA)) // up and status report a damaged file.
	if a.grant.Role == operator.Admin {
		ca, err := pki.OpenOperators(a.folder())
		if err != nil {
			return "", err
		}
		a.issuers = nil
		for _, each := range ca.All() { // A node may have been off since before a lock-out.
			a.issuers = append(a.issuers, each.Certificate)
		}
		a.certificate, err = keys.Issue(ca, pki.Person{Name: a.grant.Name, Role: operator.Admin}, ownLifetime)
		if err != nil {
			return "", err
		}
	}
	pair, err := tls.X509KeyPair(a.certificate, a.certificate)
	if err != nil {
		return "", fmt.Errorf("the certificate of %s in %s: %w", a.grant.Name, a.folder(), err)
	}
	if end := pair.Leaf.NotAfter; time.Now().After(end) {
		return "", hints.With(fmt.Errorf("the certificate of %s in %s expired on %s", a.grant.Name, a.dir, end.Format(time.DateOnly)),
			"check this computer's clock, and pull the directory; an admin renews the certificate with "+a.dir.Command("up"))
	}
	path, err = a.saveOwn(operatorFile, a.certificate)
	if err != nil {
		return "", err
	}
	a.generation = generation
	a.saved = time.Now().Round(0) // The monotonic clock stands still while a laptop sleeps.
	return path, nil
}

// trustCA copies the cluster's CAs into a context. An existing context takes no further CA from a directory, because whoever
// has a CA's key can pose as a node, and ask for the context's key shares. It does take a renewal.
func (a *Access) trustCA(c *nodeclient.Context, home string) error {
	path := a.dir.Path(clusterdir.ClusterCA)
	cas, _, err := pki.ReadCertificates(path)
	if err != nil {
		return err
	}
	if c.ClusterCA == "" {
		c.ClusterCA = string(certificates.Encode(cas))
	}
	_, trusted, err := c.Material(home)
	if err != nil {
		return fmt.Errorf("context %q: %w", a.grant.Context, err)
	}
	embedded, _ := certificates.Parse([]byte(c.ClusterCA)) // The context may name a file instead.
	for _, ca := range cas {
		widened := trusted.Clone()
		widened.AddCert(ca)
		if !widened.Equal(trusted) && !carenewal.IsAmong(ca, embedded) {
			return hints.With(fmt.Errorf("%s contains a CA that is new to you: %q with the SHA-256 %x", path, ca.Subject, sha256.Sum256(ca.Raw)),
				"if an admin confirms it, run "+hints.Quote("imagebuild", "node", "context", "set", a.grant.Context, "--embed", "--cluster-ca", path))
		}
	}
	c.ClusterCA = string(certificates.Encode(cas))
	return nil
}

// OfflineHolder returns the user of a run with their shares. It works while no machine exists.
func OfflineHolder(r *clusterdir.Run) (*holder.Holder, error) {
	session, err := r.Access.Connect(r.Provider.Cluster(), clusterdir.Location{})
	if err != nil {
		return nil, err
	}
	return shares.NewHolder(r, session), nil
}
