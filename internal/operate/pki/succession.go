package pki

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/node/keyring"
)

// LoginKeyFile exists once a directory has replaced its keys. The login CA then signs in place of the root CA, whose key
// a former admin knows, and which cannot be replaced until all clients trust another one.
const LoginKeyFile = "login-ca.key"

// Successor describes a CA that replaces another one. The same name and secret give an equivalent CA.
type Successor struct {
	Name     string
	Secret   []byte // the private key, of 32 bytes
	NotAfter time.Time
	Levels   int // of CAs that it allows below it
	Escrow   certificates.Escrow
}

// CA makes the CA.
func (s Successor) CA() (CA, error) {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), s.Secret)
	if err != nil {
		return CA{}, err
	}
	template := caTemplate(s.Name, s.NotAfter, s.Levels)
	template.ExtraExtensions, err = s.Escrow.Extensions()
	if err != nil {
		return CA{}, err
	}
	cert, err := CA{Certificate: template, Key: key}.sign(template, key.Public())
	return CA{Certificate: cert, Key: key}, err
}

// All returns the CA, followed by those that it has replaced.
func (ca CA) All() []CA { return append([]CA{ca}, ca.Earlier...) }

// HasKeyOf reports whether a certificate is for the key of the CA.
func (ca CA) HasKeyOf(c *x509.Certificate) bool { return keyring.Certifies(c, ca.Key.Public()) }

// Replaces reports whether a certificate is for the key of an earlier CA.
func (ca CA) Replaces(c *x509.Certificate) bool {
	return slices.ContainsFunc(ca.Earlier, func(earlier CA) bool { return earlier.HasKeyOf(c) })
}

// Succeed adds to the earlier CAs those that it lacks.
func (ca *CA) Succeed(earlier ...CA) {
	for _, e := range earlier {
		if !ca.HasKeyOf(e.Certificate) && !ca.Replaces(e.Certificate) {
			ca.Earlier = append(ca.Earlier, CA{Certificate: e.Certificate, Key: e.Key})
		}
	}
}

// File returns the certificates and keys of [CA.All].
func (ca CA) File() ([]byte, error) {
	var content []byte
	for _, one := range ca.All() {
		pair, err := encodePair(one.Certificate, one.Key)
		if err != nil {
			return nil, err
		}
		content = slices.Concat(content, pair.Certificate, pair.Key)
	}
	return content, nil
}

// OpenFile reads a file with the certificate and the key of a CA, or what [CA.File] returns.
func OpenFile(path string) (CA, error) {
	content, err := keyfile.Read(path)
	if err != nil {
		return CA{}, fmt.Errorf("cannot read the CA: %w", err)
	}
	defer clear(content)
	parts := bytes.SplitAfter(content, []byte("-----END PRIVATE KEY-----"))
	parts = parts[:len(parts)-1]
	if len(parts) < 2 {
		return open(path, path)
	}
	var all []CA
	for _, part := range parts {
		ca, err := Pair{part, part}.CA()
		if err != nil {
			return CA{}, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, ca)
	}
	all[0].Succeed(all[1:]...)
	return all[0].revived(path)
}

// bridges returns a certificate from each earlier CA, for a node or a restored server that still trusts only that CA. For
// a login, it certifies the present CA. The operators' CA allows no CA below it, so there it is a copy of the person's
// certificate, with the same serial number.
func (ca CA) bridges(p Person, issued *x509.Certificate) ([]*x509.Certificate, error) {
	subject := issued
	if p.isForServer() {
		subject = ca.Certificate
	}
	var all []*x509.Certificate
	for _, earlier := range ca.Earlier {
		bridge, err := earlier.crossSign(subject, certificates.Escrow{})
		if err != nil {
			return nil, err
		}
		all = append(all, bridge)
	}
	return all, nil
}

// crossSign signs a certificate that another CA has issued.
func (ca CA) crossSign(c *x509.Certificate, escrow certificates.Escrow) (_ *x509.Certificate, err error) {
	template := *c
	template.SignatureAlgorithm = x509.UnknownSignatureAlgorithm
	template.AuthorityKeyId = nil
	if c.IsCA {
		template.SerialNumber = nil // Browsers refuse two certificates with the same issuer and serial number.
	}
	template.ExtraExtensions, err = escrow.Extensions()
	if err != nil {
		return nil, err
	}
	return ca.sign(&template, c.PublicKey)
}

// openLogin reads the login CA of a directory, if there is one, and puts it below the root.
func (r *Root) openLogin(dir string) error {
	path := keyfile.Find(filepath.Join(dir, LoginKeyFile))
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	login, err := OpenFile(path)
	if err != nil {
		return err
	}
	login.Certificate, err = r.crossSign(login.Certificate, certificates.EscrowOf(login.Certificate))
	if err != nil {
		return err
	}
	login.Succeed(r.CA)
	r.login = &login
	return nil
}

// Signer returns the CA that signs for people and nodes: the login CA, or else the root.
func (r *Root) Signer() CA {
	if r.login == nil {
		return r.CA
	}
	return *r.login
}

// Escrow returns what the CAs below the root contain. It is zero without a login CA.
func (r *Root) Escrow() certificates.Escrow { return certificates.EscrowOf(r.Signer().Certificate) }

// Supersedes reports whether a chain is from before the present login CA.
func (r *Root) Supersedes(chain ...*x509.Certificate) bool {
	return r.login != nil && certificates.EscrowOf(chain...).Generation != r.Escrow().Generation
}

// Chain returns the result of [Root.SignNode] in PEM, with the CAs that lead to the root, and to the company's root.
func (r *Root) Chain(signed *x509.Certificate) []byte {
	chain := []*x509.Certificate{signed}
	if r.login != nil {
		chain = append(chain, r.login.Certificate)
	}
	return certificates.Encode(append(chain, r.Cross.For(keyring.Names(signed)).Chain...))
}
