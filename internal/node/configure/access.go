package configure

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// chooseMembersCA decides which CA the members' listener trusts if the API requires client certificates: the one of the
// certificate with which this node would join, since the other members are configured alike.
//
// A new node without such a certificate is refused, so this has to run before the node gets its id. A member only logs
// the error, because a renewal can take clientAuth away from all nodes at once.
func (r *run) chooseMembersCA(ctx context.Context) error {
	m := r.in.material
	api := r.config.Server.Listeners(r.opts.Baked.APIPort)[0]
	if !api.RequiresClientCert || isClientOf(r.opts.Now(), m.Cert, m.CA) || isClientOf(r.opts.Now(), m.ClientCert, m.CA) {
		return nil
	}
	clients, err := r.opts.reader().WithCAs(m.CA).Certificates(ctx, api.ClientCA)
	if err != nil {
		return fmt.Errorf("server: tls_client_ca_file: %w", err)
	}
	r.config.Access.ByClientCA = isClientOf(r.opts.Now(), m.ClientCert, clients)
	if r.config.Access.ByClientCA || !r.config.Join.Enabled() {
		return nil
	}
	err = hints.With(errors.New("the API requires client certificates, but the members have none to join each other with"),
		"issue the node's certificate with the usage clientAuth, or set tls.client_cert and tls.client_key in node.hcl "+
			"to a client certificate of the cluster's CA or of tls_client_ca_file")
	if isNewNode(r.opts.Root) {
		return err
	}
	r.opts.Log.ErrorContext(ctx, "no node can join this cluster", "error", err)
	return nil
}

// isClientOf reports whether a server that trusts the CAs accepts a chain from a client, whatever the date.
func isClientOf(now time.Time, chain, cas []byte) bool {
	certs, err := certificates.Parse(chain)
	if err != nil {
		return false
	}
	intermediates := x509.NewCertPool()
	for _, c := range certs[1:] {
		intermediates.AddCert(c)
	}
	at := now
	if at.Before(certs[0].NotBefore) {
		at = certs[0].NotBefore
	} else if at.After(certs[0].NotAfter) {
		at = certs[0].NotAfter
	}
	_, err = certs[0].Verify(x509.VerifyOptions{
		Roots: certificates.Pool(cas), Intermediates: intermediates, CurrentTime: at,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err == nil
}
