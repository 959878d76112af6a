package unmanaged

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Access returns a client for the API of a running server. The token goes to a socket of the server's own process and
// nowhere else: to one that presents a certificate of the configuration, or else to one without TLS.
func (s *Server) Access(h host.Host, token host.Token) (*host.API, error) {
	if s.PID == 0 {
		return nil, fmt.Errorf("%s: it has to run for the token to be used", s)
	}
	open := s.openListeners(context.Background(), h)
	options := host.APIOptions{Token: token, NetworkOf: s.foreignNetwork(h)}
	why := open.err
	for _, l := range open.all {
		err := l.answersRequests()
		if err == nil && l.seen.Plaintext != 0 {
			options.Address = cmp.Or(options.Address, "http://"+l.address)
			continue
		}
		if err == nil {
			if options.Pinned, err = s.configuredCertificate(h, l); err == nil {
				options.Address = "https://" + l.address
				return host.NewAPI(options), nil
			}
		}
		why = cmp.Or(why, fmt.Errorf("%s: %w", l.name, err))
	}
	if options.Address == "" {
		return nil, fmt.Errorf("%s: %w", s, cmp.Or(why, errors.New("no TCP listener")))
	}
	return host.NewAPI(options), nil
}

// answersRequests returns why the checks cannot send their requests to a listener, or nil if they can.
func (l listener) answersRequests() error {
	switch {
	case l.err != nil:
		return l.err
	case l.seen.Health.Error != "":
		return fmt.Errorf("it does not answer requests, as when it requires a client certificate: %s", l.seen.Health.Error)
	case l.seen.Health.Status == 400:
		return errors.New("it rejects requests that do not come from its load balancer")
	case l.block.setting("chroot_namespace") != "":
		return errors.New("it serves only one namespace")
	}
	return nil
}

// configuredCertificate returns the certificate of the configuration that a listener presents.
func (s *Server) configuredCertificate(h host.Host, l listener) (*x509.Certificate, error) {
	var unreadable error
	for _, b := range s.listenerBlocks() {
		if b.setting("tls_cert_file") == "" {
			continue
		}
		c, err := s.certificate(h, b)
		if err == nil && presents(l, c) {
			return c, nil
		}
		unreadable = cmp.Or(unreadable, err)
	}
	return nil, cmp.Or(unreadable, errors.New("no TCP listener with the certificate of the configuration: reload the server"))
}
