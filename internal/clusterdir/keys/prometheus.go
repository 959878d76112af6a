package keys

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Prometheus is a reader without a public key, so its certificate is encrypted to the directory key.

const prometheusName = "prometheus"

// prometheusGrant describes [clusterdir.PrometheusKey].
type prometheusGrant struct {
	Certificate certificate `json:"certificate"`
	CA          string      `json:"ca"` // the fingerprint of the issuer's key
	// Renewed is the certificate before the last renewal, which stays valid until its end.
	Renewed certificate `json:"renewed,omitzero"`
}

func (g prometheusGrant) isFrom(ca *x509.Certificate) bool {
	return g.CA == fingerprint(ca.RawSubjectPublicKeyInfo)
}

// grantPrometheus records a new certificate, and returns its encrypted file. The earlier ones of the same CA are withdrawn
// if an admin has deleted or revoked it. Otherwise Prometheus needs its own until somebody has copied the new one.
func (g *grantor) grantPrometheus() ([]byte, error) {
	ca := g.operators.Certificate
	pair, err := issueFrom(g.operators, pki.Person{Name: prometheusName, Role: operator.Reader}, ca.NotBefore, jobLifetime)
	if err != nil {
		return nil, err
	}
	defer clear(pair)
	parsed, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return nil, err
	}
	old := g.Prometheus
	g.Prometheus = prometheusGrant{
		Certificate: certificate{prometheusName, operator.ClientOf(parsed.Leaf).Serial, parsed.Leaf.NotAfter},
		CA:          fingerprint(ca.RawSubjectPublicKeyInfo),
	}
	_, missing := os.Stat(g.dir.Path(clusterdir.PrometheusKey))
	switch {
	case !old.isFrom(ca):
	case missing == nil && !g.isRevoked(old.Certificate):
		g.Prometheus.Renewed = old.Certificate
	default:
		g.revoke(old.Renewed, old.Certificate)
	}
	return keyfile.Encrypt(pair, g.key.Recipient())
}

func (e *editor) givePrometheus() error {
	content, err := e.grantPrometheus()
	if err != nil {
		return err
	}
	// The record comes between the two files, so that an interruption leaves neither a certificate that cannot be withdrawn,
	// nor a withdrawn one that seems current.
	if err := os.RemoveAll(e.dir.Path(clusterdir.PrometheusKey)); err != nil {
		return err
	}
	if err := e.save(); err != nil {
		return err
	}
	return e.write(clusterdir.PrometheusKey, content)
}

// prometheusSteps is empty while a new generation is due, which includes the certificate.
func (p *planner) prometheusSteps() []clusterdir.Step {
	_, missing := os.Stat(p.run.Dir.Path(clusterdir.PrometheusKey))
	isAccepted := slices.ContainsFunc(p.cas, p.Prometheus.isFrom)
	endsSoon := isEnding(p.Prometheus.Certificate.Expires, p.cas)
	isInUse := missing == nil && !p.isRevoked(p.Prometheus.Certificate)
	if isAccepted && isInUse && !endsSoon || p.needsGeneration() {
		return nil
	}
	title := "Give Prometheus the certificate of a reader."
	if isAccepted && isInUse {
		title = "Renew the certificate of Prometheus. Copy it there, because the present one is valid only until " +
			p.Prometheus.Certificate.Expires.UTC().Format(time.DateOnly) + "."
	} else if isAccepted {
		title = "Give Prometheus a new certificate of a reader, and revoke its present one."
	}
	return []clusterdir.Step{p.step(title, (*editor).givePrometheus)}
}
