package configure

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// nodeCertificate finds the node's certificate and the cluster's CA. It has a certificate issued if node.hcl names an issuer.
type nodeCertificate struct {
	root    string
	log     *slog.Logger
	now     func() time.Time
	mode    mode
	trial   *trialRun
	issue   IssueFunc
	store   keyringStore
	servers ownServers
}

// material reads the TLS material. notRenewed is why an issuer has failed while another certificate can be used.
func (n nodeCertificate) material(ctx context.Context, reader reference.Reader, config *node.Config, own addresses) (m reference.Material, notRenewed, err error) {
	m, notRenewed, err = n.nodeMaterial(ctx, reader, config, own)
	from := config.TLS
	if err != nil || from.ClientCert == "" {
		return m, notRenewed, err
	}
	if m.ClientCert, m.ClientKey, err = reader.WithCAs(m.CA).Pair(ctx, from.ClientCert, from.ClientKey); err == nil {
		_, err = tls.X509KeyPair(m.ClientCert, m.ClientKey.Reveal())
	}
	if err == nil {
		return m, notRenewed, nil
	}
	// The node's own certificate must not expire because of this one, so a renewal keeps the pair that is in use.
	err = fmt.Errorf("tls: client_cert and client_key: %w", err)
	cert, certErr := text.ReadFile(filepath.Join(n.root, node.AgentTLS+"/client.crt"))
	key, keyErr := text.ReadFile(filepath.Join(n.root, node.AgentTLS+"/client.key"))
	if certErr != nil || keyErr != nil {
		return m, notRenewed, err
	}
	m.ClientCert, m.ClientKey = cert, reference.NewSecret(key)
	return m, errors.Join(notRenewed, err), nil
}

// nodeMaterial reads the node's own certificate and the CA. With an issuer other than the cluster, the certificate and its
// key are those of this boot, until they are due for renewal: the key is never on a disk.
func (n nodeCertificate) nodeMaterial(ctx context.Context, reader reference.Reader, config *node.Config, own addresses) (_ reference.Material, notRenewed, err error) {
	issuer := config.TLS.Issuer
	if issuer == nil {
		m, err := reader.Material(ctx, config.TLS.References())
		return m, nil, err
	}
	m := reference.Material{From: config.TLS.References()}
	if m.CA, err = reader.Certificates(ctx, config.TLS.CA); err != nil {
		return m, nil, err
	}
	names := certificateNames(config, own)
	if issuer.Cluster != nil {
		return n.clusterMaterial(ctx, reader, config, m, names)
	}
	inUse := node.AgentTLS
	if config.TLS.Fallback != nil {
		inUse = issuedDirectory // the agent may have the fallback, which is always due for renewal
	}
	current, expires, renewAt := n.stored(inUse, m, names)
	if n.now().Before(renewAt) {
		return current, nil, nil
	}
	if unused, _, renewAt := n.stored(issuedDirectory, m, names); n.now().Before(renewAt) {
		return unused, nil, nil
	}
	limited := ctx
	if config.TLS.Fallback != nil {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, readTimeout/2) // the fallback needs time too
		defer cancel()
	}
	m.Cert, m.Key, err = n.issue(limited, *issuer, reader.WithCAs(m.CA), names)
	if err != nil && n.now().Before(expires) {
		return current, fmt.Errorf("the node's certificate is not renewed, the old one stays in use until %s: %w", expires.UTC().Format(time.RFC3339), err), nil
	}
	if fallback := config.TLS.Fallback; err != nil && fallback != nil {
		notIssued := err
		m.From.Cert, m.From.Key = fallback.Cert, fallback.Key
		if m.Cert, m.Key, err = reader.WithCAs(m.CA).Pair(ctx, fallback.Cert, fallback.Key); err != nil {
			return m, nil, errors.Join(notIssued, fmt.Errorf("tls: fallback: %w", err))
		}
		return m, fmt.Errorf("the node uses its fallback certificate until the issuer responds: %w", notIssued), nil
	}
	if err == nil {
		if err := keepIssued(n.root, m); err != nil {
			n.log.WarnContext(ctx, "cannot keep the new certificate for another attempt", "error", err)
		}
	}
	return m, nil, err
}

// issuedDirectory contains the certificate that was issued last. A run that fails for another reason is repeated for as long as it takes, and
// would use up the authority's rate limit if it ordered a certificate each time.
const issuedDirectory = "/run/hostcheck/issued"

func keepIssued(root string, m reference.Material) error {
	path := filepath.Join(root, issuedDirectory)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return owner{uid: os.Getuid(), gid: os.Getgid()}.fileset(path, 0o700, 0o600, tlsFiles(m))
}

// certificateNames are the names that clients and the other members expect in the node's certificate.
func certificateNames(config *node.Config, own addresses) []string {
	names := []string{node.Host(own.api), node.Host(own.cluster)}
	if name := config.Join.ServerName; name != "" { // of all members
		names = append(names, name)
	}
	var unique []string
	for _, name := range append(names, config.TLS.Issuer.Names...) {
		if !slices.Contains(unique, name) {
			unique = append(unique, name)
		}
	}
	return unique
}

// stored completes the material with the certificate in a directory, which is renewed after two thirds of its life. Without a valid one both times are zero:
// on the first run of a boot, or when the CA or the names have changed.
func (n nodeCertificate) stored(directory string, m reference.Material, names []string) (_ reference.Material, expires, renewAt time.Time) {
	cert, certErr := text.ReadFile(filepath.Join(n.root, directory+"/tls.crt"))
	key, keyErr := text.ReadFile(filepath.Join(n.root, directory+"/tls.key"))
	certs, err := certificates.Parse(cert)
	if certErr != nil || keyErr != nil || err != nil {
		return m, expires, renewAt
	}
	m.Cert, m.Key = cert, reference.NewSecret(key)
	if _, err := reference.CheckTLS(m, names, n.now()); err != nil {
		return m, expires, renewAt
	}
	return m, certs[0].NotAfter, renewalTime(certs[0])
}

func renewalTime(c *x509.Certificate) time.Time {
	return c.NotBefore.Add(c.NotAfter.Sub(c.NotBefore) / 3 * 2)
}
