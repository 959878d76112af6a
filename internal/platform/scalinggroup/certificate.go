package scalinggroup

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// The shared certificate lasts as long as the root CA. Only up can renew it, and the group replaces machines whether or not
// anybody runs that command. The members fall back on it too when the intermediate CA has expired.
const certificateLife = pki.DirectoryCALifetime

// certificateIsDue is also true if a file cannot be read, which the renewal then reports.
func (s *Provider) certificateIsDue(n record) bool {
	chain, err := certificates.Parse([]byte(n.Certificate))
	if err != nil || len(chain) == 0 {
		return true
	}
	roots, _, err := pki.ReadCertificates(s.dir.Path(clusterdir.ClusterCA))
	if err != nil || certificates.VerifyAt(chain, certificates.Pool(certificates.Encode(roots)), s.cluster.Hostname, time.Now()) != nil {
		return true
	}
	if certificates.EscrowOf(chain...).Generation != keys.Generation(s.dir) {
		return true
	}
	if pki.ReadCross(s.dir.Path(clusterdir.KeysDir), roots[0]).For(chain[0].DNSNames).Difference(chain) != "" {
		return true
	}
	end := chain[0].NotAfter
	canLastLonger := end.Before(roots[0].NotAfter)
	return canLastLonger && time.Until(end) < certificateLife/2
}

// storeCertificate makes a key that exists only in memory and in the secret store.
func (s *Provider) storeCertificate(ctx context.Context) error {
	n, err := s.storedRecord(ctx)
	if err != nil || !s.certificateIsDue(n) {
		return err
	}
	root, err := pki.OpenRoot(s.dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	certificate, err := root.SignNode(key.Public(), []string{s.cluster.Hostname}, certificateLife)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	public := root.Chain(certificate)
	reference, err := s.account.WriteSecret(ctx, slices.Concat(public, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
	if err != nil {
		return fmt.Errorf("write the secret: %w", err)
	}
	return s.updateRecord(ctx, func(n *record) {
		n.Unfinished = n.Unfinished || (n.hasApplied() && n.Secret != reference) // Somebody had deleted the secret.
		n.Certificate = string(public)
		n.Secret = reference
	})
}
