package reference

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// TLS are the locations of the node's TLS material.
type TLS struct{ Cert, Key, CA Reference }

// Material is the node's TLS identity, without text between the PEM blocks.
type Material struct {
	Cert []byte // the node's certificate and its intermediates, PEM
	Key  Secret // PEM
	CA   []byte // CA certificates of the cluster, PEM
	From TLS

	// ClientCert and ClientKey are a second identity, for members that do not accept the first. They may be empty.
	ClientCert []byte
	ClientKey  Secret
}

// Material reads the TLS material; with an error it returns what could be read. The CA is read first, and then trusted for reading the rest.
func (r Reader) Material(ctx context.Context, from TLS) (Material, error) {
	m := Material{From: from}
	var caErr, err error
	m.CA, caErr = r.Certificates(ctx, from.CA)
	m.Cert, m.Key, err = r.WithCAs(m.CA).Pair(ctx, from.Cert, from.Key)
	return m, errors.Join(err, caErr)
}

// Pair reads a certificate with its chain, and its key; with an error it returns what could be read.
//
// Both references may be the same. That value is read once, so that a renewal cannot come between the two.
func (r Reader) Pair(ctx context.Context, certFrom, keyFrom Reference) ([]byte, Secret, error) {
	if certFrom != keyFrom {
		cert, certErr := r.Certificates(ctx, certFrom)
		key, keyErr := r.privateKey(ctx, keyFrom)
		return cert, key, errors.Join(certErr, keyErr)
	}
	both, err := r.Read(ctx, keyFrom, certificates.MaxFile)
	if err != nil {
		return nil, Secret{}, err
	}
	key, err := onlyPrivateKey(both)
	if err != nil {
		return nil, Secret{}, invalidValue(keyFrom, err)
	}
	blocks, _ := certificates.Blocks(both) // onlyPrivateKey has parsed them
	var chain []byte
	for _, block := range blocks {
		if block.Type == "CERTIFICATE" {
			chain = append(chain, pem.EncodeToMemory(&block.Block)...)
		}
	}
	certs, err := certificates.Parse(chain)
	if err != nil {
		return nil, Secret{}, invalidValue(certFrom, err)
	}
	return certificates.Encode(certs), NewSecret(key), nil
}

// WithCAs returns a reader that also trusts these CA certificates, as Certificates returns them.
func (r Reader) WithCAs(ca []byte) Reader {
	pool := r.RootCAs
	if pool == nil {
		pool = imageCAs()
	}
	pool = pool.Clone()
	if certs, err := certificates.Parse(ca); err == nil {
		for _, cert := range certs {
			pool.AddCert(cert)
		}
	}
	r.RootCAs = pool
	return r
}

// Certificates reads a reference to one or more certificates. It returns them in PEM, without text between them: programs that skip what they cannot
// read then read them all.
func (r Reader) Certificates(ctx context.Context, ref Reference) ([]byte, error) {
	b, err := r.Read(ctx, ref, certificates.MaxFile)
	if err != nil {
		return nil, err
	}
	certs, err := certificates.Parse(b)
	if err != nil {
		return nil, invalidValue(ref, err)
	}
	return certificates.Encode(certs), nil
}

// Signer reads the private key of an ACME account.
func (r Reader) Signer(ctx context.Context, ref Reference) (crypto.Signer, error) {
	encoded, err := r.privateKey(ctx, ref)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(encoded.Reveal())
	var key any
	switch block.Type {
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(block.Bytes)
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	default:
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	_, isECDSA := key.(*ecdsa.PrivateKey)
	_, isRSA := key.(*rsa.PrivateKey)
	if err != nil || !isECDSA && !isRSA {
		return nil, invalidValue(ref, hints.With(errors.New("the key is neither for ECDSA nor for RSA"),
			"make one with openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256"))
	}
	return key.(crypto.Signer), nil
}

func (r Reader) privateKey(ctx context.Context, ref Reference) (Secret, error) {
	b, err := r.Read(ctx, ref, certificates.MaxFile)
	if err != nil {
		return Secret{}, err
	}
	key, err := onlyPrivateKey(b)
	if err != nil {
		return Secret{}, invalidValue(ref, err)
	}
	return NewSecret(key), nil
}

// onlyPrivateKey returns the private key of a PEM file. Tools write others beside it: openssl ecparam the parameters of the curve, HAProxy's format
// the certificate.
func onlyPrivateKey(b []byte) ([]byte, error) {
	blocks, err := certificates.Blocks(b)
	if err != nil {
		return nil, err
	}
	var key []byte
	for _, block := range blocks {
		switch {
		case !strings.HasSuffix(block.Type, "PRIVATE KEY"), key != nil: // the server uses the first key too
		case block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "":
			return nil, hints.With(errors.New("the key is encrypted with a passphrase"),
				"decrypt it with openssl pkey; to protect it in transit, encrypt the result with age in a cluster's directory, and elsewhere with systemd-creds encrypt")
		default:
			key = pem.EncodeToMemory(&block.Block)
		}
	}
	if key == nil {
		return nil, hints.With(errors.New("no private key in PEM found"), "use a private key in PEM: PKCS #8, SEC 1 or PKCS #1")
	}
	return key, nil
}
