package authority

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// The files in a CA's directory.
const (
	CertificateFile = "operator-ca.crt"
	// KeyFile contains the certificate too, so that an interruption never leaves a key without it.
	KeyFile = "operator-ca.key"
)

// Create makes a CA in a directory. If the directory already has one, Create keeps it and reports false.
func Create(dir, name string, notAfter time.Time) (cert *x509.Certificate, created bool, err error) {
	ca, err := New(name, notAfter)
	if err != nil {
		return nil, false, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, false, err
	}
	_, noCertificate := os.Lstat(filepath.Join(dir, CertificateFile))
	if noCertificate != nil { // otherwise its key may be kept elsewhere
		_, err = ca.Write(filepath.Join(dir, KeyFile), false)
		if created = err == nil; !created && !errors.Is(err, fs.ErrExist) {
			return nil, false, err
		}
	}
	if ca, err = Load(dir); err != nil {
		return nil, false, err
	}
	if noCertificate != nil {
		err = atomicfile.WriteFile(filepath.Join(dir, CertificateFile), ca.Certificate, 0o644, atomicfile.Durable)
	}
	chain, parseErr := certificates.Parse(ca.Certificate)
	if err := errors.Join(err, parseErr); err != nil {
		return nil, false, err
	}
	return chain[0], created, nil
}

// Load reads the CA that [Create] has made.
func Load(dir string) (Pair, error) {
	path := filepath.Join(dir, KeyFile)
	content, err := text.ReadFile(path)
	if err != nil {
		return Pair{}, hints.With(fmt.Errorf("cannot read the CA: %w", err),
			"name the directory that imagebuild node ca create has written")
	}
	pair, err := tls.X509KeyPair(content, content)
	if err != nil {
		return Pair{}, fmt.Errorf("%s: %w", path, err)
	}
	return Pair{Certificate: certificates.Encode([]*x509.Certificate{pair.Leaf}), Key: content}, nil
}

// Write writes the certificate and the key into one file that only its owner can read, and returns the certificate.
func (p Pair) Write(path string, replace bool) (*x509.Certificate, error) {
	chain, err := certificates.Parse(p.Certificate)
	if err != nil {
		return nil, err
	}
	options := []atomicfile.Option{atomicfile.Durable}
	if !replace {
		options = append(options, atomicfile.Exclusive)
	}
	return chain[0], atomicfile.WriteFile(path, slices.Concat(p.Certificate, p.Key), 0o600, options...)
}
