package pki

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Root is the offline CA of a cluster.
type Root struct {
	CA
	Nodes Scope
	Cross Cross
	login *CA // see [LoginKeyFile]
}

// Backdating is how long before its signature the certificate of a node or an intermediate CA begins. A new machine's
// clock may be behind, and the server refuses to backdate a certificate to a time before its CA.
const Backdating = time.Hour

const intermediateLifetime = 5 * 365 * 24 * time.Hour

// levelsBelowRoot allows the intermediate CA, or the login CA.
const levelsBelowRoot = 1

// NewRoot makes a cluster's CA in memory. See also [CA.Constrained].
func NewRoot(name string, notAfter time.Time) (Pair, error) {
	return newCA(pkix.Name{CommonName: name}, notAfter, levelsBelowRoot)
}

// NewNextRoot is [NewRoot] for the CA to which a cluster's directory changes. The login roles will trust a login CA instead.
func NewNextRoot(name string, notAfter time.Time) (Pair, error) {
	return newCA(pkix.Name{CommonName: name, OrganizationalUnit: []string{roles.NoLoginsUnit}}, notAfter, levelsBelowRoot)
}

// constrained is [CA.Constrained] for a pair.
func (p Pair) constrained(nodes Scope, logins []string) (Pair, error) {
	ca, err := p.CA()
	if err != nil {
		return Pair{}, err
	}
	ca, err = ca.Constrained(nodes, logins...)
	if err != nil {
		return Pair{}, err
	}
	return encodePair(ca.Certificate, ca.Key)
}

// ImportRoot reads the CA of an existing cluster. The result keeps all certificates of the file, and only them.
func ImportRoot(certificatePath, keyPath string) (Pair, error) {
	ca, err := open(certificatePath, keyPath)
	if err != nil {
		return Pair{}, err
	}
	if end := ca.Certificate.NotAfter; time.Now().After(end) {
		return Pair{}, fmt.Errorf("the CA in %s expired on %s", certificatePath, end.Format(time.DateOnly))
	}
	if err := checkRoot(ca.Certificate); err != nil {
		return Pair{}, fmt.Errorf("cannot use the CA in %s: %w", certificatePath, err)
	}
	all, _, err := ReadCertificates(certificatePath)
	if err != nil {
		return Pair{}, err
	}
	key, err := nodekey.Encode(ca.Key)
	return Pair{certificates.Encode(all), key}, err
}

// CreateRoot makes a cluster's CA in a directory. If the directory already has one, even one of another program,
// CreateRoot keeps it and reports false, and renews it if it has expired. The CA has name constraints only if the domains of its
// logins are known.
func CreateRoot(dir, name string, nodes Scope, notAfter time.Time, logins ...string) (root *Root, created bool, err error) {
	if len(nodes.Domains) == 0 {
		return nil, false, errNoDomain
	}
	has := func(file string) bool {
		_, err := os.Lstat(filepath.Join(dir, file))
		return err == nil
	}
	if has(ScopeFile) && !has(RootCertificateFile) && !has(RootKeyFile) {
		return nil, false, hints.With(fmt.Errorf("%s contains the %s of a CA whose other files are missing", dir, ScopeFile),
			"bring "+RootCertificateFile+" and "+RootKeyFile+" back, or use an empty directory for a new CA")
	}
	fresh, err := NewRoot(name, notAfter)
	if err == nil && len(logins) > 0 {
		fresh, err = fresh.constrained(nodes, logins)
	}
	if err != nil {
		return nil, false, err
	}
	created, err = store(fresh, filepath.Join(dir, RootCertificateFile), filepath.Join(dir, RootKeyFile))
	if err != nil {
		return nil, false, err
	}
	if err := renewIfExpired(filepath.Join(dir, RootCertificateFile), keyfile.Find(filepath.Join(dir, RootKeyFile)), notAfter); err != nil {
		return nil, false, err
	}
	if err := nodes.write(dir); err != nil {
		return nil, false, err
	}
	root, err = OpenRoot(dir)
	return root, created, err
}

// OpenRoot reads what [CreateRoot] has written.
func OpenRoot(dir string) (*Root, error) {
	public := filepath.Join(dir, RootCertificateFile)
	ca, err := open(public, keyfile.Find(filepath.Join(dir, RootKeyFile)))
	if err != nil {
		return nil, hints.With(err, missingHint(dir, RootKeyFile, "name the directory that imagebuild certificate create-ca has written, with its key"))
	}
	if err := ca.CheckExpiry("in " + dir); err != nil {
		return nil, err
	}
	if _, hasKey, _ := ReadCertificates(public); hasKey {
		return nil, hints.With(fmt.Errorf("%s contains a private key, but the file is for all nodes and clients", public),
			"keep the key only in "+RootKeyFile)
	}
	if err := checkRoot(ca.Certificate); err != nil {
		return nil, hints.With(fmt.Errorf("cannot use the CA in %s: %w", dir, err),
			"give the cluster a root CA of its own: see imagebuild help change-root-ca")
	}
	nodes, err := ReadScope(dir)
	if err != nil {
		return nil, err
	}
	root := &Root{CA: ca, Nodes: nodes, Cross: ReadCross(dir, ca.Certificate)}
	if err := root.openLogin(dir); err != nil {
		return nil, err
	}
	return root, nil
}

// checkRoot refuses a CA of another program whose limits would show only after nodes depend on it.
func checkRoot(ca *x509.Certificate) error {
	allows := func(usage x509.ExtKeyUsage) bool {
		return len(ca.ExtKeyUsage) == 0 || slices.Contains(ca.ExtKeyUsage, usage) || slices.Contains(ca.ExtKeyUsage, x509.ExtKeyUsageAny)
	}
	switch {
	case !bytes.Equal(ca.RawIssuer, ca.RawSubject):
		return fmt.Errorf("it is not a root CA, and clients that trust only %q would refuse the nodes", ca.Issuer)
	case ca.MaxPathLenZero:
		return errors.New("its path length of 0 allows no intermediate CA")
	case !permits(ca, roles.AuthorityName):
		return errors.New("its name constraints do not permit " + loginDomain + ", so it cannot log in to sign the intermediate CA")
	case !allows(x509.ExtKeyUsageServerAuth) || !allows(x509.ExtKeyUsageClientAuth):
		return errors.New("it lacks one of the usages serverAuth and clientAuth, and nodes need both")
	}
	return nil
}

// IsTrustedBy reports whether some CA certificates in PEM contain the root, with any dates.
func (r *Root) IsTrustedBy(cas []byte) bool {
	trusted, _ := certificates.Parse(cas) // The pool is empty then too.
	return carenewal.IsAmong(r.Certificate, trusted) ||
		certificates.VerifyAtAnyDate([]*x509.Certificate{r.Certificate}, certificates.Pool(cas), "") == nil
}

// template returns a certificate for servers and clients that does not outlive the root.
func (r *Root) template(name string, lifetime time.Duration) *x509.Certificate {
	now := time.Now()
	return &x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		NotBefore:   now.Add(-Backdating),
		NotAfter:    now.Add(min(lifetime, r.Certificate.NotAfter.Sub(now))),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
}

// CheckNames returns why a node cannot get a certificate for these DNS names and IP addresses.
func (r *Root) CheckNames(names []string) error {
	return cmp.Or(r.Nodes.Check(names), CheckConstraints(r.Certificate, names))
}

// SignNode returns the certificate of a node, if all its DNS names and IP addresses are names of nodes.
func (r *Root) SignNode(public crypto.PublicKey, names []string, lifetime time.Duration) (*x509.Certificate, error) {
	if err := r.CheckNames(names); err != nil {
		return nil, err
	}
	template := r.template(names[slices.IndexFunc(names, isDNSName)], lifetime)
	for _, name := range names {
		if address := net.ParseIP(name); address != nil {
			template.IPAddresses = append(template.IPAddresses, address)
		} else {
			template.DNSNames = appendNew(template.DNSNames, name)
		}
	}
	return r.Signer().sign(template, public)
}

// SignIntermediate returns a CA that can certify only the names of nodes.
func (r *Root) SignIntermediate(public crypto.PublicKey, name string) (*x509.Certificate, error) {
	template := r.template(name, intermediateLifetime)
	template.IsCA = true
	template.MaxPathLenZero = true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	r.Nodes.constrainBelow(template, r.Cross.Chain)
	escrow, err := r.Escrow().Extensions()
	if err != nil {
		return nil, err
	}
	template.ExtraExtensions = escrow
	return r.sign(template, public)
}
