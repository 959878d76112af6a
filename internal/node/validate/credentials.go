package validate

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// CheckCredentials reads credentials as a new node does, and returns why it would refuse them. files are the
// credentials by their names. What node.hcl takes from elsewhere is not checked, and neither is what only
// [CheckFounder] requires.
func CheckCredentials(config *node.Config, files map[string][]byte, now time.Time) error {
	c := credentials{config, reference.Reader{Given: files}, now}
	ctx := context.Background() // nothing waits
	return errors.Join(c.checkTLS(ctx), c.checkOperatorCA(ctx), c.checkSeals(ctx), c.checkLicense(ctx),
		CheckClientListener(config, files, time.Time{})) // A node starts whatever the dates of that certificate are.
}

// CheckClientListener is [CheckCredentials] for the block client_listener. With the zero time, dates do not count.
func CheckClientListener(config *node.Config, files map[string][]byte, now time.Time) error {
	if config.ClientListener == nil {
		return nil
	}
	c := credentials{config, reference.Reader{Given: files}, now}
	if err := c.checkClientListener(context.Background(), config.ClientListener); err != nil {
		return fmt.Errorf("client_listener: %w", err)
	}
	return nil
}

func (c credentials) checkClientListener(ctx context.Context, l *node.ClientListener) error {
	material, err := c.reader.Parts(ctx, l.References(), c.given)
	switch {
	case err != nil:
		return err
	case l.ACME != nil && c.given(l.ACME.AccountKey):
		_, err := c.reader.Signer(ctx, l.ACME.AccountKey)
		return err
	case c.given(l.Cert) && c.given(l.Key) && c.given(l.CA):
		return l.Check(material, c.now)
	}
	return reference.CheckTLSParts(material, l.Names, c.now)
}

type credentials struct {
	config *node.Config
	reader reference.Reader
	now    time.Time
}

// given reports whether a reference names one of the files.
func (c credentials) given(r node.Reference) bool {
	kind, name := r.Split()
	return kind == "credential" && c.reader.Given[name] != nil
}

func (c credentials) checkTLS(ctx context.Context) error {
	material, err := c.reader.Parts(ctx, c.config.TLS.References(), c.given)
	if err != nil {
		return err
	}
	var hosts []string
	if !node.Templated(c.config.APIAddr) {
		hosts = []string{node.Host(c.config.APIAddr)}
	}
	return reference.CheckTLSParts(material, hosts, c.now)
}

// checkLogin checks that the bootstrap can log in with the node's certificate.
func (c credentials) checkLogin(ctx context.Context) error {
	material, _ := c.reader.Parts(ctx, c.config.TLS.References(), c.given) // checkTLS reports the errors
	chain, _ := certificates.Parse(material.Cert)
	if len(chain) == 0 {
		return nil
	}
	cas, _ := certificates.Parse(material.CA)
	if len(cas) == 0 {
		cas = chain[:1] // Only the certificate's own usages can be checked.
	}
	return reference.CheckClient(chain, cas, c.now)
}

func (c credentials) checkOperatorCA(ctx context.Context) error {
	if c.config.Operator == nil || !c.given(c.config.Operator.CA) {
		return nil
	}
	var clusterCA []byte
	if c.given(c.config.TLS.CA) {
		clusterCA, _ = c.reader.Certificates(ctx, c.config.TLS.CA) // checkTLS reports the error
	}
	ca, err := c.reader.Certificates(ctx, c.config.Operator.CA)
	if err == nil {
		err = CheckOperatorCA(ca, clusterCA)
	}
	if err != nil {
		return fmt.Errorf("operator: ca: %w", err)
	}
	return nil
}

func (c credentials) checkSeals(ctx context.Context) error {
	var errs []error
	for _, seal := range c.config.Seal.All() {
		for _, f := range seal.Files {
			if c.given(f.Reference) {
				_, err := c.reader.SealFile(ctx, f)
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

func (c credentials) checkLicense(ctx context.Context) error {
	if c.config.License == nil || !c.given(c.config.License.Key) {
		return nil
	}
	_, err := c.reader.License(ctx, c.config.License.Key)
	return err
}

// CheckOperatorCA refuses the cluster's CA and its issuer. Every node and many clients of the server hold a certificate
// of that CA, and the server itself may be able to issue more.
func CheckOperatorCA(ca, clusterCA []byte) error {
	operators, err := certificates.Parse(ca)
	if err != nil {
		return err
	}
	cluster, _ := certificates.Parse(clusterCA) // empty if it could not be read
	for _, c := range operators {
		if !c.IsCA {
			return hints.With(fmt.Errorf("the certificate of %q is not a CA", c.Subject), "imagebuild certificate create-operator-ca makes one")
		}
		if slices.ContainsFunc(cluster, func(other *x509.Certificate) bool {
			return slices.Equal(c.RawSubjectPublicKeyInfo, other.RawSubjectPublicKeyInfo) || other.CheckSignatureFrom(c) == nil
		}) {
			return hints.With(fmt.Errorf("%q is the cluster's CA or its issuer", c.Subject),
				"use a CA that issues only the certificates of operators; imagebuild certificate create-operator-ca makes one")
		}
	}
	return nil
}
