package agent

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// material is the node's TLS material, as far as it is valid.
type material struct {
	cert *tls.Certificate // nil: telemetry is served over plain HTTP
	cas  *x509.CertPool   // nil: no certificate of the server is trusted
	name string           // one that the node's certificate is valid for
	ca   []byte           // cas, in PEM
}

// readMaterial reads the TLS material that configure writes and renews for the agent, or else that in the unit's credentials, which is
// there even if configure has failed. Without a valid certificate the agent serves plain HTTP: the report contains no secret, and is
// needed most on a node that is down. docs/reference/node-config.md gives the reasons in full.
func readMaterial(credentials string, log *slog.Logger) material {
	return readMaterialFrom(node.AgentTLS, credentials, log)
}

func readMaterialFrom(dir, credentials string, log *slog.Logger) material {
	from := reference.TLS{Cert: node.DefaultCert, Key: node.DefaultKey, CA: node.DefaultCA}
	if _, err := os.Stat(dir); dir != "" && err == nil {
		from = reference.TLS{Cert: file(dir, "tls.crt"), Key: file(dir, "tls.key"), CA: file(dir, "ca.crt")}
	}
	read, err := reference.Reader{Credentials: credentials}.Material(context.Background(), from)
	if err != nil {
		log.Warn("TLS material is incomplete", "error", err)
	}
	m := material{ca: read.CA}
	cert, err := tls.X509KeyPair(read.Cert, read.Key.Reveal())
	if err != nil {
		log.Warn("cannot use the node's TLS certificate", "error", err)
	} else {
		m.cert, m.name = &cert, serverName(cert.Leaf)
	}
	if len(read.CA) > 0 {
		m.cas = certificates.Pool(read.CA)
	}
	return m
}

func file(dir, name string) node.Reference { return node.Reference("file:" + filepath.Join(dir, name)) }

// sameIdentity reports whether clients that use m can keep running when other replaces it.
func (m material) sameIdentity(other material) bool {
	return m.name == other.name && bytes.Equal(m.ca, other.ca)
}

// expiry returns when the node's certificate and the first of the CA certificates expire.
func (m material) expiry() map[string]time.Time {
	ends := map[string]time.Time{}
	if m.cert != nil {
		ends["node"] = m.cert.Leaf.NotAfter
	}
	cas, _ := certificates.Parse(m.ca) // was read by Material, or is empty
	for _, ca := range cas {
		if first, ok := ends["ca"]; !ok || ca.NotAfter.Before(first) {
			ends["ca"] = ca.NotAfter
		}
	}
	return ends
}

// serverName returns a name that the node's certificate is valid for. Vault presents the same certificate on 127.0.0.1, for which it has no
// name.
func serverName(leaf *x509.Certificate) string {
	for _, name := range leaf.DNSNames {
		return strings.Replace(name, "*", "node", 1) // any label stands for a wildcard
	}
	for _, ip := range leaf.IPAddresses {
		return ip.String()
	}
	return ""
}
