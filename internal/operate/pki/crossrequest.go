package pki

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// crossTemplate describes the certificate that a company should issue for a root CA. It is narrower than the root's own,
// because no client has to change when it is replaced.
func (ca CA) crossTemplate(nodes Scope) *x509.Certificate {
	template := ca.rootTemplate(nodes)
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	return template
}

// CrossRequest returns the request that a company's CA signs for the key in a file. It returns nil if that is not the key
// of a root CA in the [RootCertificateFile] beside it.
func CrossRequest(keyPath string) ([]byte, error) {
	dir := filepath.Dir(keyPath)
	root, notRoot := open(filepath.Join(dir, RootCertificateFile), keyPath)
	if notRoot != nil {
		return nil, nil
	}
	nodes, err := ReadScope(dir)
	if err != nil {
		return nil, err
	}
	// Package x509 encodes these extensions only for a certificate. A self-signed one has no further ones.
	template := root.crossTemplate(nodes)
	model, err := CA{Certificate: template, Key: root.Key}.sign(template, root.Key.Public())
	if err != nil {
		return nil, err
	}
	request := &x509.CertificateRequest{RawSubject: model.RawSubject, ExtraExtensions: model.Extensions}
	der, err := x509.CreateCertificateRequest(rand.Reader, request, root.Key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: requestLabel, Bytes: der}), nil
}

// SignWithCompanyCA answers the request of a root CA at once. The file of certificates contains the company's CA, and all
// CAs above it. The result is a file for the [CrossFolder].
func (ca CA) SignWithCompanyCA(nodes Scope, certificatePath, keyPath string) ([]byte, error) {
	company, err := open(certificatePath, keyPath)
	if err != nil {
		return nil, err
	}
	above, _, err := ReadCertificates(certificatePath)
	if err != nil {
		return nil, err
	}
	template := ca.crossTemplate(nodes)
	template.NotBefore = time.Now().Add(-Backdating)
	template.NotAfter = certificates.FirstToExpire([]*x509.Certificate{ca.Certificate, company.Certificate}).NotAfter
	answer, err := company.sign(template, ca.Key.Public())
	if err != nil {
		return nil, err
	}
	delivered := slices.Insert(above, 0, answer)
	cross := newCross(certificatePath, delivered, ca.Certificate, nil).For(nodes.Samples())
	return certificates.Encode(cross.path()), cross.Err
}
