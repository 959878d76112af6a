package pki

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/node/keyring"
)

// The default lifetimes of people's certificates. A login lasts longer, because its CA is offline.
const (
	operatorLifetime = 30 * 24 * time.Hour
	loginLifetime    = 365 * 24 * time.Hour
)

const anotherFile = "write the new certificate to another file"

// Order asks for a person's certificate in a file. If the file exists, its certificate is renewed.
type Order struct {
	Path     string
	Person   Person           // may be empty for a renewal
	Lifetime time.Duration    // 0: as before, or else the default
	Key      crypto.PublicKey // of a person who keeps the private key; nil: the file gets a new key, unless it had none
}

// Fill carries the order out with the matching CA of a directory.
func (o Order) Fill(dir string) (cert *x509.Certificate, renewed bool, err error) {
	if target, err := filepath.EvalSymlinks(o.Path); err == nil {
		o.Path = target
	}
	if keyfile.HasDirectoryKey(o.Path) {
		return nil, false, hints.With(fmt.Errorf("%s would lie in clear among the encrypted keys of a cluster", o.Path), anotherFile)
	}
	previous, err := o.takeOver()
	if err != nil {
		return nil, false, err
	}
	ca, err := o.Person.openCA(dir)
	if err != nil {
		return nil, false, err
	}
	renewed = previous != nil
	// Otherwise anybody could choose a name and a role by sending a self-made certificate for renewal.
	if renewed && previous.CheckSignatureFrom(ca.Certificate) != nil {
		return nil, false, hints.With(fmt.Errorf("the CA in %s has not issued %s", dir, o.Path),
			"name the right CA, or issue a new certificate into another file")
	}
	pair, err := o.sign(ca)
	if err != nil {
		return nil, false, err
	}
	cert, err = pair.Write(o.Path, renewed)
	return cert, renewed, err
}

// takeOver completes the order from the certificate in its file, which it returns. It returns nil for a new file.
func (o *Order) takeOver() (*x509.Certificate, error) {
	named := o.Person.Name != ""
	all, hasKey, err := ReadCertificates(o.Path)
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case missing && named:
		return nil, nil
	case missing:
		return nil, hints.With(fmt.Errorf("there is nothing to renew: %w", err),
			"for a new certificate, pass --name and --role, or --login")
	case err != nil:
		return nil, hints.With(err, anotherFile)
	}
	previous := all[0]
	holder := PersonOf(previous)
	switch {
	case previous.IsCA || holder.check() != nil:
		return nil, hints.With(fmt.Errorf("%s is not the certificate of a person", o.Path), anotherFile)
	case named && holder.String() != o.Person.String():
		return nil, hints.With(fmt.Errorf("%s is for %s, which a renewal does not change", o.Path, holder), anotherFile)
	case hasKey && o.Key != nil:
		return nil, hints.With(fmt.Errorf("%s contains a private key, which would be lost", o.Path), anotherFile)
	}
	if err := o.checkOwner(previous, hasKey); err != nil {
		return nil, err
	}
	o.Person = holder
	o.Lifetime = cmp.Or(o.Lifetime, previous.NotAfter.Sub(previous.NotBefore)-skew)
	if !hasKey && o.Key == nil {
		o.Key = previous.PublicKey
	}
	return previous, nil
}

// checkOwner keeps the name and the role in a certificate, which anybody can copy, from passing to a stranger's key.
func (o Order) checkOwner(previous *x509.Certificate, hasKey bool) error {
	if o.Key != nil && o.Person.Name == "" && !keyring.Certifies(previous, o.Key) {
		return hints.With(fmt.Errorf("the request is for another key than %s", o.Path),
			"say whose key it is with --name and --role, or --login")
	}
	if !hasKey {
		return nil
	}
	key, err := readKey(o.Path)
	if err != nil {
		return err
	}
	if !keyring.Certifies(previous, key.Public()) {
		return hints.With(fmt.Errorf("the key in %s does not belong to its certificate", o.Path), anotherFile)
	}
	return nil
}

func (p Person) openCA(dir string) (CA, error) {
	if len(p.Logins) == 0 {
		return OpenOperators(dir)
	}
	root, err := OpenRoot(dir)
	if err != nil {
		return CA{}, err
	}
	if i := slices.IndexFunc(p.Logins, root.Nodes.Contains); i >= 0 {
		return CA{}, hints.With(fmt.Errorf("%s is among the names of nodes, so any node could get this login", p.Logins[i]),
			"give people names outside of "+root.Nodes.String())
	}
	return root.Signer(), checkLoginConstraints(root.Signer().Certificate, p.Logins)
}

func (o Order) sign(ca CA) (Pair, error) {
	usual := operatorLifetime
	if len(o.Person.Logins) > 0 {
		usual = loginLifetime
	}
	lifetime := cmp.Or(o.Lifetime, usual)
	if o.Key == nil {
		return ca.Issue(o.Person, time.Now(), lifetime)
	}
	cert, err := ca.signPerson(o.Person, o.Key, time.Now(), lifetime)
	if err != nil {
		return Pair{}, err
	}
	return Pair{Certificate: certificates.Encode([]*x509.Certificate{cert})}, nil
}
