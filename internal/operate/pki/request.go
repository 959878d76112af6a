package pki

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

const (
	requestLabel = "CERTIFICATE REQUEST"
	maxRequest   = 32 << 10
	minRSABits   = 2048
)

// ParseRequest returns the public key of a signing request in PEM. Whatever else the request asks for is ignored.
func ParseRequest(content []byte) (crypto.PublicKey, error) {
	if len(content) > maxRequest {
		return nil, fmt.Errorf("the signing request is %d bytes, the maximum is %d", len(content), maxRequest)
	}
	blocks, err := certificates.Blocks(content)
	if err != nil {
		return nil, err
	}
	if len(blocks) != 1 || !strings.HasSuffix(blocks[0].Type, requestLabel) {
		return nil, errors.New("want exactly one signing request (-----BEGIN " + requestLabel + "-----)")
	}
	request, err := x509.ParseCertificateRequest(blocks[0].Bytes)
	if err == nil {
		err = request.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("the signing request is invalid: %w", err)
	}
	if key, isRSA := request.PublicKey.(*rsa.PublicKey); isRSA && key.N.BitLen() < minRSABits {
		return nil, fmt.Errorf("the RSA key of the signing request has fewer than %d bits", minRSABits)
	}
	return request.PublicKey, nil
}

// Request returns a signing request for the key in a file. It makes the key if the file does not exist.
func Request(keyPath string) ([]byte, error) {
	key, err := readKey(keyPath)
	if errors.Is(err, fs.ErrNotExist) {
		key, err = createKey(keyPath)
	}
	if err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: requestLabel, Bytes: der}), nil
}

func createKey(path string) (crypto.Signer, error) {
	key, err := nodekey.New()
	if err != nil {
		return nil, err
	}
	content, err := nodekey.Encode(key)
	if err != nil {
		return nil, err
	}
	return key, atomicfile.WriteFile(path, content, 0o600, atomicfile.Durable, atomicfile.Exclusive)
}
