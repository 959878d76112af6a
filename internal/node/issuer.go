package node

import (
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// Issuer issues the node's certificate, for a key that the node makes. One of Vault, ACME and Cluster is set.
type Issuer struct {
	Type    string         `hcl:"type,label"`
	Names   []string       `hcl:"names,optional" format:"certificate name"` // beside those of the node
	Vault   *VaultIssuer   `hcl:"vault,block" kind:"nested"`
	ACME    *ACMEIssuer    `hcl:"acme,block" kind:"nested"`
	Cluster *ClusterIssuer `hcl:"cluster,block" kind:"nested"`
}

// What a cluster needs in order to issue the certificates of its own nodes.
const (
	// ClusterPKIMount is the default mount of the PKI secrets engine, and ClusterPKIRole is the default role there.
	ClusterPKIMount = "strongroom-pki"
	ClusterPKIRole  = "strongroom-node"
	// CertificateLoginRole is the role of the cert auth method whose policy may only sign there.
	CertificateLoginRole = "strongroom-certificate"
)

// SignCommand gives a node with issuer "cluster" a certificate through the operator's API.
const SignCommand = "imagebuild certificate sign"

// ClusterIssuer is the PKI secrets engine of the node's own cluster. An operator signs the first certificate, with which
// the node logs in to get the next one.
type ClusterIssuer struct {
	Mount string `hcl:"mount,optional" format:"path" default:"strongroom-pki"`
	Role  string `hcl:"role,optional" format:"name" default:"strongroom-node"`
	// TTL is like that of [VaultIssuer].
	TTL time.Duration `hcl:"ttl,optional" min:"6h" max:"3650d"`
}

// VaultIssuer is the PKI secrets engine of another Vault or OpenBao.
type VaultIssuer struct {
	Address   string `hcl:"address" format:"server URL"`
	Mount     string `hcl:"mount,optional" format:"path" default:"pki"`
	Role      string `hcl:"role" format:"name"`
	Namespace string `hcl:"namespace,optional" format:"path"`
	// TTL is 0 for that of the role. A timer renews the certificate after two thirds of its life, and the last third
	// must allow some attempts, which are up to an hour apart.
	TTL  time.Duration `hcl:"ttl,optional" min:"6h" max:"3650d"`
	Auth IssuerAuth    `hcl:"auth,block" kinds:"issuer auth"`
}

// IssuerAuth is the login to the issuer, as this instance of a cloud.
type IssuerAuth struct {
	Method  string            `hcl:"method,label"`
	Options map[string]string `hcl:",remain"` // "mount", "role", and those of the method
}

// ACMEIssuer is a certification authority with the protocol ACME (RFC 8555), such as step-ca, EJBCA, or the PKI secrets
// engine of Vault and OpenBao.
type ACMEIssuer struct {
	Directory string   `hcl:"directory" format:"https URL"`
	Contact   []string `hcl:"contact,optional" format:"e-mail"`
	// EABKeyID and EABKey bind the node's account to one that the authority knows (external account binding).
	EABKeyID Reference `hcl:"eab_key_id,optional" format:"secret"`
	EABKey   Reference `hcl:"eab_key,optional" format:"secret"`
	// AccountKey makes all nodes and all boots use one account. Without it, each boot creates its own.
	AccountKey Reference `hcl:"account_key,optional" format:"secret"`

	// ForClients says that the block belongs to the [ClientListener], whose names lead to all nodes.
	ForClients bool
}

func (i *ACMEIssuer) check(at *hclfile.Block) { checkTogether(at, "eab_key_id", "eab_key") }

// Reference is the location of the certificate in messages.
func (i *Issuer) Reference() Reference {
	if i.Cluster != nil {
		return "store:the node's store"
	}
	if i.Vault != nil {
		return Reference(i.Vault.Address + "/v1/" + i.Vault.Mount + "/sign/" + i.Vault.Role)
	}
	return Reference(i.ACME.Directory)
}

func issuerAuthKinds() []hclfile.Schema {
	var kinds []hclfile.Schema
	for _, login := range all.Providers().Logins() {
		kinds = append(kinds, cloudKind(login.Block, map[string]hclfile.Format{"mount": apiPath, "role": apiName}))
	}
	return kinds
}

func (i *Issuer) check(at *hclfile.Block) {
	switch {
	case i.ACME != nil:
		i.ACME.check(at)
	case i.Vault != nil:
		auth := i.Vault.Auth
		checkWithCloud(at.Block("auth"), all.Providers().Logins().Find(auth.Method).Block, auth.Options)
	}
}

// checkFirstCertificate refuses a node that could never get the certificate with which it logs in to its cluster.
func (c *Config) checkFirstCertificate(file *hclfile.Block) {
	if c.TLS.ClusterIssuer() == nil || c.TLS.Fallback != nil || file.Block("operator") != nil {
		return
	}
	at := file.Block("tls")
	at.Fail(at.Block("issuer").Start(), "add an operator block, so that an operator can sign the certificate, or a fallback block",
		`tls: issuer "cluster" requires a source for the node's first certificate`)
}

func email(key, text string) (string, error) {
	name, domain, _ := strings.Cut(text, "@")
	if name == "" || !names.IsHost(domain) || strings.ContainsAny(name, ":,? ") || strings.ContainsFunc(name, unprintable) {
		return invalid(`for example "pki@example.net"`, "%s: invalid e-mail address %q", key, text)
	}
	return text, nil
}
