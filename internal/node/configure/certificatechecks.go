package configure

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// checkTLS refuses an expired certificate or CA on a new node only, so it has to run before the node gets its id. On a node that has run before
// the date must not keep the server down: it reaches all nodes at once, and the cluster itself may be needed to issue the next certificate.
func (r *run) checkTLS(ctx context.Context) error {
	m := r.in.material
	hosts := []string{node.Host(r.own.api)}
	warnings, err := reference.CheckTLS(m, hosts, r.opts.Now())
	for _, w := range warnings {
		r.opts.Log.WarnContext(ctx, w)
	}
	if err == nil || isNewNode(r.opts.Root) {
		return err
	}
	if _, other := reference.CheckTLS(m, hosts, time.Time{}); other != nil { // nothing has expired at the zero time
		return err
	}
	r.opts.Log.ErrorContext(ctx, "the server starts with expired TLS material, which clients refuse", "error", err)
	return nil
}

// checkRenewed treats warnings as errors: by now the clock is synchronized, and the old material works.
func checkRenewed(now time.Time, m reference.Material, apiAddr string) error {
	warnings, err := reference.CheckTLS(m, []string{node.Host(apiAddr)}, now)
	for _, w := range warnings {
		err = errors.Join(err, errors.New(w))
	}
	if err != nil {
		return fmt.Errorf("the new TLS material is invalid, the old one stays in use: %w", err)
	}
	return nil
}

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

// warnClients logs what will not work because a certificate is for servers only. It is no error: the node serves with it, and a renewed
// certificate has to replace one that expires.
func warnClients(ctx context.Context, log *slog.Logger, now time.Time, config *node.Config, in inputs) {
	warn := func(what string, err error) {
		message, hint := hints.Line(err), hints.Of(err)
		log.WarnContext(ctx, what, "error", message, "hint", hint)
	}
	if err := checkClient(now, in.material.Cert, in.material.CA); err != nil {
		if config.Auth != nil {
			warn(`auth "cert": the agent cannot log in`, err)
		}
		if config.Bootstrap != nil {
			warn("bootstrap: this node cannot initialise the cluster", err)
		}
		if config.Logs != nil {
			warn("logs: the receiver may refuse the journal", err)
		}
	}
	for _, seal := range config.Seal.All() {
		if cert := in.seal[seal.FileName("tls_client_cert")].Reveal(); cert != nil {
			if err := checkClient(now, cert, nil); err != nil {
				warn("seal: client_cert: its server may refuse this node", err)
			}
		}
	}
}

// checkClient checks a chain of client certificates in PEM. Without CA certificates, the last one of the chain is trusted.
func checkClient(now time.Time, chain, ca []byte) error {
	certs, err := certificates.Parse(chain)
	if err != nil {
		return err
	}
	cas := certs[len(certs)-1:]
	if ca != nil {
		if cas, err = certificates.Parse(ca); err != nil {
			return err
		}
	}
	return reference.CheckClient(certs, cas, now)
}

// checkSealPair checks that the client certificate of the seal has its key: the server would not start.
func (in inputs) checkSealPair(seal node.Seal) error {
	prefix := "tls_client_"
	if seal.Type == "kmip" {
		prefix = "client_"
	}
	cert, key := in.seal[seal.FileName(prefix+"cert")].Reveal(), in.seal[seal.FileName(prefix+"key")].Reveal()
	if cert == nil || key == nil {
		return nil // unused, or reported already
	}
	if _, err := tls.X509KeyPair(cert, key); err != nil {
		return fmt.Errorf("seal: client_cert and client_key: %w", err)
	}
	return nil
}
