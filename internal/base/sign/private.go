package sign

import (
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
)

// OpenKey opens a private key: the path of a PEM file for [keyfile.Read], or a key of Vault's transit engine ("vault:MOUNT/KEY"). Support for PKCS#11 tokens ("pkcs11:…") and other
// KMSs can be added here without changes to callers.
func OpenKey(reference string) (crypto.Signer, error) {
	if IsTransit(reference) {
		key, err := openTransit(reference)
		if err != nil {
			return nil, err
		}
		return key, nil
	}
	for _, scheme := range []string{"pkcs11:", "awskms:", "azurekms:", "gcpkms:"} {
		if strings.HasPrefix(reference, scheme) {
			return nil, hints.With(fmt.Errorf("unsupported key type %s", strings.TrimSuffix(scheme, ":")), "use a PEM file, or a key of Vault's transit engine: vault:MOUNT/KEY")
		}
	}
	content, err := keyfile.Read(reference)
	if err != nil {
		return nil, fmt.Errorf("cannot read the private key: %w", err)
	}
	key, err := ParseKey(content)
	if err != nil {
		return nil, fmt.Errorf("cannot read the private key %s: %w", reference, err)
	}
	return key, nil
}

// ParseKey parses the only private key in a PEM file: PKCS #8, PKCS #1 or SEC 1, unencrypted. Errors never contain parts of the file.
func ParseKey(text []byte) (crypto.Signer, error) {
	blocks, err := certificates.Blocks(text)
	if err != nil {
		return nil, err
	}
	var found crypto.Signer
	for _, block := range blocks {
		if !strings.HasSuffix(block.Type, "PRIVATE KEY") {
			continue // the file may also have certificates
		}
		if block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "" {
			return nil, hints.With(errors.New("unsupported encrypted private key"), "decrypt it into a file that only this user can read: openssl pkey -in key.pem -out decrypted.pem")
		}
		if found != nil {
			return nil, fmt.Errorf("line %d: more than one private key", block.Line)
		}
		key, err := parsePrivate(block)
		if err != nil {
			return nil, err
		}
		found = key
	}
	if found == nil {
		return nil, errors.New("no PEM private key")
	}
	return found, nil
}

func parsePrivate(block certificates.Block) (crypto.Signer, error) {
	var key any
	var err error
	switch block.Type {
	case "PRIVATE KEY":
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(block.Bytes)
	default:
		return nil, fmt.Errorf("unsupported key type %q", block.Type)
	}
	if err != nil {
		return nil, errors.New("invalid private key") // without the parser's error, which might contain parts of the key
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, errors.New("not a signing key")
	}
	return signer, nil
}
