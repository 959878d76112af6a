package nodeclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/url"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/node/nodekey"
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

// ServerEndpoint is [Node.ServerEndpoint] for this machine alone, whose server must present the certificate that endorses
// the node's key.
func (p *Pinned) ServerEndpoint(apiAddr string, certificate *tls.Certificate) (string, *http.Transport, error) {
	endorser, err := nodekey.Endorser(p.chain)
	if err != nil {
		return "", nil, err
	}
	address, transport, err := p.Node.ServerEndpoint(apiAddr, certificate)
	if err != nil {
		return "", nil, err
	}
	transport.TLSClientConfig.InsecureSkipVerify = true // VerifyConnection accepts only one key.
	transport.TLSClientConfig.VerifyConnection = func(c tls.ConnectionState) error {
		if nodekey.Fingerprint(c.PeerCertificates[0]) != nodekey.Fingerprint(endorser[0]) {
			return errors.New("the server presents another certificate than the node's operator's API")
		}
		return nil
	}
	return address, transport, nil
}

// Directory returns a directory beside the context file, for what belongs to this context alone.
func (s *Session) Directory(purpose string) string {
	return filepath.Join(filepath.Dir(s.path), purpose, url.QueryEscape(s.name))
}
