package configure

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// chooseMembersCA decides which CA the members' listener trusts if the API requires client certificates: the one of the
// certificate with which this node would join, since the other members are configured alike.
//
// A new node without such a certificate is refused, so this has to run before the node gets its id. A member only logs
// the error, because a renewal can take clientAuth away from all nodes at once.
func (o Options) chooseMembersCA(ctx context.Context, config *node.Config, m reference.Material) error {
	api := config.Server.Listeners(o.Baked.APIPort)[0]
	if !api.RequiresClientCert || isClientOf(o.Now(), m.Cert, m.CA) || isClientOf(o.Now(), m.ClientCert, m.CA) {
		return nil
	}
	clients, err := o.reader().WithCAs(m.CA).Certificates(ctx, api.ClientCA)
	if err != nil {
		return fmt.Errorf("server: tls_client_ca_file: %w", err)
	}
	if config.Access.ByClientCA = isClientOf(o.Now(), m.ClientCert, clients); config.Access.ByClientCA || !config.Join.Enabled() {
		return nil
	}
	err = hints.With(errors.New("the API requires client certificates, but the members have none to join each other with"),
		"issue the node's certificate with the usage clientAuth, or set tls.client_cert and tls.client_key in node.hcl "+
			"to a client certificate of the cluster's CA or of tls_client_ca_file")
	if isNewNode(o.Root) {
		return err
	}
	o.Log.ErrorContext(ctx, "no node can join this cluster", "error", err)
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
