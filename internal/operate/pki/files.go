package pki

import (
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/node/keyring"
)

// The files of the operators' CA.
const (
	CertificateFile = "operator-ca.crt"
	// KeyFile contains the certificate too, so that an interruption never leaves a key without it.
	KeyFile = "operator-ca.key"
)

// The files of a cluster's root CA, which may share a directory with the operators' CA.
const (
	RootCertificateFile = "ca.pem"
	RootKeyFile         = "ca-key.pem"
	ScopeFile           = "node-names.txt"
)

// Create makes a CA for operators in a directory. If the directory already has one, Create keeps it and reports false.
// It renews that CA if it has expired.
func Create(dir, name string, notAfter time.Time) (cert *x509.Certificate, created bool, err error) {
	fresh, err := New(name, notAfter)
	if err != nil {
		return nil, false, err
	}
	created, err = store(fresh, filepath.Join(dir, CertificateFile), filepath.Join(dir, KeyFile))
	if err != nil {
		return nil, false, err
	}
	if err := renewIfExpired(filepath.Join(dir, CertificateFile), keyfile.Find(filepath.Join(dir, KeyFile)), notAfter); err != nil {
		return nil, false, err
	}
	ca, err := OpenOperators(dir)
	return ca.Certificate, created, err
}

// store writes a new CA unless one of its files exists. It completes what an interrupted call has left.
func store(fresh Pair, certificatePath, keyPath string) (created bool, err error) {
	if err := os.MkdirAll(filepath.Dir(keyPath), 0o700); err != nil {
		return false, err
	}
	if _, err := os.Lstat(certificatePath); err == nil {
		return false, nil // Its key may be kept elsewhere.
	}
	keyPath = keyfile.Find(keyPath) // A new key must not hide an encrypted one.
	_, err = fresh.Write(keyPath, false)
	created = err == nil
	if !created && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	ca, err := open(keyPath, keyPath)
	if err != nil {
		return false, err
	}
	content := certificates.Encode([]*x509.Certificate{ca.Certificate})
	return created, atomicfile.WriteFile(certificatePath, content, 0o644, atomicfile.Durable)
}

// OpenOperators reads the CA that [Create] has made.
func OpenOperators(dir string) (CA, error) {
	ca, err := OpenFile(keyfile.Find(filepath.Join(dir, KeyFile)))
	if err != nil {
		return CA{}, hints.With(err, missingHint(dir, KeyFile, "name the directory that imagebuild certificate create-operator-ca has written"))
	}
	return ca, nil
}

// missingHint returns the remedy for a CA that cannot be read, which is another one in a cluster's directory.
func missingHint(dir, keyName, usual string) string {
	path := filepath.Join(dir, keyName+keyfile.Suffix)
	if keyfile.HasDirectoryKey(path) {
		return "if it is missing or damaged, restore " + path + " from version control"
	}
	return usual
}

// Load is [OpenOperators] for [Issue].
func Load(dir string) (Pair, error) {
	ca, err := OpenOperators(dir)
	if err != nil {
		return Pair{}, err
	}
	return encodePair(ca.Certificate, ca.Key)
}

// open reads a CA. The file of its certificate may contain other CAs too, as it does while a cluster changes its CA.
func open(certificatePath, keyPath string) (CA, error) {
	key, err := readKey(keyPath)
	if err != nil {
		return CA{}, fmt.Errorf("cannot read the CA: %w", err)
	}
	all, _, err := ReadCertificates(certificatePath)
	if err != nil {
		return CA{}, fmt.Errorf("cannot read the CA: %w", err)
	}
	for _, cert := range all {
		if cert.IsCA && keyring.Certifies(cert, key.Public()) {
			return CA{Certificate: cert, Key: key}.revived(keyPath)
		}
	}
	return CA{}, fmt.Errorf("%s contains no CA certificate for the key in %s", certificatePath, keyPath)
}

// readKey is the only place where a private key is read.
func readKey(path string) (crypto.Signer, error) {
	content, err := keyfile.Read(path)
	if err != nil {
		return nil, err
	}
	defer clear(content)
	key, err := sign.ParseKey(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// ReadCertificates returns at least one certificate, and reports whether the file contains a private key too.
func ReadCertificates(path string) (all []*x509.Certificate, hasKey bool, err error) {
	content, err := keyfile.Read(path)
	if err != nil {
		return nil, false, err
	}
	blocks, err := certificates.Blocks(content)
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", path, err)
	}
	for _, block := range blocks {
		if strings.HasSuffix(block.Type, "PRIVATE KEY") {
			hasKey = true
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, false, fmt.Errorf("%s: line %d: %w", path, block.Line, err)
		}
		all = append(all, cert)
	}
	if len(all) == 0 {
		return nil, false, fmt.Errorf("%s contains no certificate", path)
	}
	return all, hasKey, nil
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
