package node

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// ClientListener is a further listener whose certificate is from a CA that the clients already trust. The node only
// checks its own certificate with that CA, and grants nothing to the CA's other certificates.
type ClientListener struct {
	Names []string  `hcl:"names" min:"1" format:"certificate name"`
	Port  int       `hcl:"port,optional" min:"1024" max:"65535" default:"8443"`
	CA    Reference `hcl:"ca" format:"reference"`
	// Either Cert and Key are set, or ACME.
	Cert Reference   `hcl:"cert,optional" format:"reference"` // with its chain
	Key  Reference   `hcl:"key,optional" format:"secret"`
	ACME *ACMEIssuer `hcl:"acme,block"`
}

// URL returns the address for clients, or "" for nil.
func (l *ClientListener) URL() string {
	if l == nil {
		return ""
	}
	return "https://" + net.JoinHostPort(l.Names[0], strconv.Itoa(l.Port))
}

// References returns the locations of the material.
func (l *ClientListener) References() reference.TLS {
	if l.ACME != nil {
		issuer := Reference(l.ACME.Directory)
		return reference.TLS{Cert: issuer, Key: issuer, CA: l.CA}
	}
	return reference.TLS{Cert: l.Cert, Key: l.Key, CA: l.CA}
}

// Credentials returns the names of the credentials that the block refers to. It returns none for nil.
func (l *ClientListener) Credentials() []string {
	var names []string
	for _, r := range (&Config{ClientListener: l}).References() {
		if kind, name := r.Split(); kind == "credential" {
			names = append(names, name)
		}
	}
	return names
}

// IsOfClientListener reports whether a key of node.hcl, as in [Use], belongs to the block.
func IsOfClientListener(key string) bool { return strings.HasPrefix(key, "client_listener.") }

// Check returns why clients would refuse the material at a time. With the zero time, dates do not count.
func (l *ClientListener) Check(m reference.Material, now time.Time) error {
	if _, err := reference.CheckTLS(m, l.Names, now); err != nil {
		return err
	}
	chain, err := certificates.Parse(m.Cert)
	if err != nil {
		return err
	}
	leaf := chain[0]
	if !now.IsZero() && now.Before(leaf.NotBefore) {
		return hints.With(fmt.Errorf("certificate %s in %s is not valid before %s", leaf.Subject, m.From.Cert.Name(),
			leaf.NotBefore.UTC().Format(time.RFC3339)), "wait until then, or correct the clock")
	}
	if hasWeakKey(leaf) {
		return hints.With(fmt.Errorf("certificate %s in %s has a weak key", leaf.Subject, m.From.Cert.Name()),
			"issue it for a key of at least 2048 bits with RSA, or 256 bits with ECDSA")
	}
	return nil
}

// hasWeakKey reports whether the control tls-key-strong would fail, which it would on all nodes at once.
func hasWeakKey(c *x509.Certificate) bool {
	switch key := c.PublicKey.(type) {
	case *rsa.PublicKey:
		return key.N.BitLen() < 2048
	case *ecdsa.PublicKey:
		return key.Params().BitSize < 256
	}
	return false
}

func (l *ClientListener) check(at *hclfile.Block) {
	if l.ACME == nil {
		checkTogether(at, "cert", "key")
		if !at.Has("cert") && !at.Has("key") {
			at.Fail(at.Start(), "add cert and key, or an acme block", "client_listener has no certificate")
		}
		return
	}
	if at.Has("cert") || at.Has("key") {
		at.Fail(at.Block("acme").Start(), "remove cert and key, or the acme block", "client_listener: acme excludes cert and key")
	}
	l.ACME.check(at.Block("acme"))
	if l.ACME.AccountKey == "" {
		at.Fail(at.Block("acme").Start(), "set it to a reference to a private key, the same on all nodes: see imagebuild help client-acme",
			"client_listener: acme requires account_key, because the authority may reach any node by the shared name")
	}
	l.ACME.ForClients = true
}

// checkClientsCA keeps the company's CA out of the bundles whose certificates may join or log in.
func (c *Config) checkClientsCA(at *hclfile.Block) {
	for _, u := range c.Uses() {
		grantsAccess := u.Key == "tls.ca" || u.Key == "operator.ca"
		if grantsAccess && u.From == c.ClientListener.CA {
			at.Fail(at.Key("ca"), `give it a reference of its own, such as "credential:strongroom.listener.ca"`,
				"client_listener: ca is the same as %s, whose certificates get access", u.Key)
		}
	}
}
