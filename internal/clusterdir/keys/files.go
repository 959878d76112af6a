package keys

import (
	"bytes"
	"crypto/x509"
	"fmt"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// This file writes keys into an existing directory.

func (e *editor) writeSecret(name string, content []byte) error {
	encrypted, err := keyfile.Encrypt(content, e.key.Recipient())
	if err != nil {
		return err
	}
	return e.write(name, encrypted)
}

func (e *editor) writeCA(name string, ca pki.CA) error {
	content, err := ca.File()
	if err != nil {
		return err
	}
	defer clear(content)
	return e.writeSecret(name, content)
}

// editBundle changes a file of CA certificates.
func (e *editor) editBundle(name string, change func([]*x509.Certificate) []*x509.Certificate) error {
	cas, _, err := pki.ReadCertificates(e.dir.Path(name))
	if err != nil {
		return err
	}
	return e.write(name, certificates.Encode(change(cas)))
}

// prependAgeKeys keeps the keys of a file, which open what was encrypted earlier, and publishes the first new one.
func (e *editor) prependAgeKeys(private, public string, identities ...*age.X25519Identity) error {
	earlier, err := keyfile.Read(e.dir.Path(private))
	if err != nil {
		return err
	}
	var content []byte
	for _, identity := range identities {
		if !bytes.Contains(earlier, []byte(identity.String())) {
			content = fmt.Appendln(content, identity)
		}
	}
	content = append(content, earlier...)
	recipients, err := RecipientsOf(content)
	if err != nil {
		return fmt.Errorf("%s: %w", e.dir.Path(private), err)
	}
	if err := e.writeSecret(private, content); err != nil {
		return err
	}
	return e.write(public, recipients.File())
}
