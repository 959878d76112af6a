// Package link opens new connections, and compares how far they get before and after a change. An established
// connection survives a change of the firewall or of a certificate, so it proves nothing.
package link

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// Stage is how far a connection has got. A later stage is better. The numbers are part of the operator's API.
type Stage int

// The stages of a connection.
const (
	Silent    Stage = 0 // the machine is off, or a firewall drops the packets
	Refused   Stage = 1 // the firewalls are open, and nothing listens
	Connected Stage = 2
	Verified  Stage = 3 // the server has presented a valid certificate
)

// Endpoint is a port to connect to.
type Endpoint struct {
	Address string         // HOST:PORT
	CAs     *x509.CertPool // nil: the connection ends after the handshake of TCP
	Names   []string       // the certificate must be valid for one of them
}

// Link is the result of one new connection.
type Link struct {
	Name    string `json:"name"` // what was connected to; it pairs the links before and after a change
	Stage   Stage  `json:"stage"`
	Problem string `json:"problem,omitempty"` // why it has not got further
	// ClusterPort says that the server listens there only while it is unsealed.
	ClusterPort bool `json:"cluster_port,omitempty"`

	Addresses   []netip.Addr      `json:"-"` // of the host, even if it is silent
	Certificate *x509.Certificate `json:"-"` // that the server has presented, even if it is invalid
}

// timeout is for each of the lookup, the connection and the handshake. It is short, because a dead member costs it.
const timeout = 3 * time.Second

// Connect opens a connection and closes it again. It sends no data, and presents no certificate.
func Connect(ctx context.Context, e Endpoint) Link {
	addresses, err := resolve(ctx, e.Address)
	if err != nil {
		return Link{Stage: Silent, Problem: err.Error()}
	}
	l := connect(ctx, e)
	l.Addresses = addresses
	return l
}

func resolve(ctx context.Context, address string) ([]netip.Addr, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 3*timeout) // A resolver waits for its first server before the second.
	defer cancel()
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

func connect(ctx context.Context, e Endpoint) Link {
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", e.Address)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return Link{Stage: Refused, Problem: err.Error()}
	}
	if err != nil {
		return Link{Stage: Silent, Problem: err.Error()}
	}
	defer conn.Close()
	if e.CAs == nil {
		return Link{Stage: Connected}
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var chain []*x509.Certificate
	err = tls.Client(conn, &tls.Config{
		MinVersion: tls.VersionTLS12,
		// Endpoint.Verify checks the chain, also of a server that goes on to require a client certificate.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			chain = state.PeerCertificates
			return nil
		},
	}).HandshakeContext(ctx)
	if len(chain) == 0 {
		return Link{Stage: Connected, Problem: fmt.Sprintf("the handshake with %s has failed: %v", e.Address, err)}
	}
	return e.Verify(chain)
}

// Verify returns the link to a server that has presented a chain, which is not empty.
func (e Endpoint) Verify(chain []*x509.Certificate) Link {
	l := Link{Stage: Connected, Certificate: chain[0]}
	for _, name := range e.Names {
		err := certificates.VerifyAt(chain, e.CAs, name, time.Now())
		if err == nil {
			return Link{Stage: Verified, Certificate: chain[0]}
		}
		l.Problem = err.Error()
	}
	return l
}

// Worse returns an error for each link that no longer gets as far as before. A link that was broken before is no
// evidence against a change. sealed says that the changed server does not listen on its cluster port for now.
func Worse(before, after []Link, sealed bool) error {
	reached := map[string]Stage{}
	for _, l := range before {
		reached[l.Name] = l.Stage
	}
	var errs []error
	for _, l := range after {
		onlySealed := sealed && l.ClusterPort && l.Stage == Refused
		if l.Stage < reached[l.Name] && !onlySealed {
			errs = append(errs, fmt.Errorf("%s: %s", l.Name, l.Problem))
		}
	}
	return errors.Join(errs...)
}
