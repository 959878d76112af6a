package nodeclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/vault"
)

// Pinned is a node whose connections all lead to one machine, so that a secret goes to the machine that was checked.
type Pinned struct {
	*Node
	Key   string // the fingerprint of the node's own key
	chain []*x509.Certificate
}

// Pin returns the machine that answers at the node's address now. Its idle connections close by themselves.
func (n *Node) Pin(ctx context.Context) (*Pinned, error) {
	hello, chain, err := n.hello(ctx)
	if err != nil {
		return nil, err
	}
	p := &Pinned{n.session.newNode(n.Address), hello.Key, chain}
	if transport, ok := p.http.Transport.(*http.Transport); ok {
		transport.TLSClientConfig.VerifyConnection = func(c tls.ConnectionState) error {
			if nodekey.Fingerprint(c.PeerCertificates[0]) != p.Key {
				return errors.New("another machine answers at this address than a moment ago")
			}
			return nil
		}
	}
	return p, nil
}

// Server returns a client of the server on this machine, which must present the certificate that endorses the node's
// key. apiAddr is the node's api_addr, and login may be nil.
func (p *Pinned) Server(apiAddr string, login *tls.Certificate) (*vault.Client, error) {
	endorser, err := nodekey.Endorser(p.chain)
	if err != nil {
		return nil, err
	}
	api, err := url.Parse(apiAddr)
	if err != nil {
		return nil, fmt.Errorf("the node's api_addr is invalid: %w", err)
	}
	proxy, _ := p.session.context.proxy() // Load has checked it.
	config := &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection accepts only one key.
		VerifyConnection: func(c tls.ConnectionState) error {
			if nodekey.Fingerprint(c.PeerCertificates[0]) != nodekey.Fingerprint(endorser[0]) {
				return errors.New("the server presents another certificate than the node's operator's API")
			}
			return nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return cmp.Or(login, &tls.Certificate{}), nil
		},
	}
	transport := &http.Transport{
		Proxy: http.ProxyURL(proxy), DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSClientConfig: config, DisableKeepAlives: true,
	}
	host, _, _ := net.SplitHostPort(p.Address) // api_addr may be a load balancer.
	address := "https://" + net.JoinHostPort(host, cmp.Or(api.Port(), "443"))
	return vault.New(vault.Options{Address: address, Transport: transport, Timeout: time.Minute}), nil
}

// Directory returns a directory beside the context file, for what belongs to this context alone.
func (s *Session) Directory(purpose string) string {
	return filepath.Join(filepath.Dir(s.path), purpose, url.QueryEscape(s.name))
}
