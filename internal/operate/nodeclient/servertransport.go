package nodeclient

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// ServerTransport returns a transport to the API of the node's server, with the CA and the proxy of the context.
func (n *Node) ServerTransport(certificate *tls.Certificate) *http.Transport {
	return n.session.route(&http.Transport{
		DialContext:         n.session.dial,
		TLSHandshakeTimeout: 2 * connectTimeout,
		DisableKeepAlives:   true,
		TLSClientConfig: &tls.Config{
			MinVersion:           tls.VersionTLS12,
			RootCAs:              n.session.clusterCA,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
		},
	})
}

// ServerEndpoint returns the URL of the node's server, and a transport that expects the cluster's name. The URL contains the
// node's own host, because api_addr may be a load balancer that does not exist yet. The host of api_addr counts as the
// cluster's name only if the context states none.
func (n *Node) ServerEndpoint(apiAddr string, certificate *tls.Certificate) (string, *http.Transport, error) {
	announced, err := url.Parse(apiAddr)
	if err != nil {
		return "", nil, fmt.Errorf("the api_addr of %s is invalid: %w", n.Address, err)
	}
	transport := n.ServerTransport(certificate)
	transport.TLSClientConfig.ServerName = cmp.Or(n.session.context.ServerName, announced.Hostname())
	host, _, _ := net.SplitHostPort(n.Address)
	return "https://" + net.JoinHostPort(host, cmp.Or(announced.Port(), "443")), transport, nil
}

// CheckClusterCA returns an error unless the node's context names a CA as the CA of its cluster.
func (n *Node) CheckClusterCA(ca *x509.Certificate) error {
	if certificates.VerifyAtAnyDate([]*x509.Certificate{ca}, n.session.clusterCA, "") == nil {
		return nil
	}
	return hints.With(fmt.Errorf("the context %q is for a cluster with another CA", n.session.name),
		"select the right context and the right CA; if the CA is new, run imagebuild node context set --cluster-ca FILE")
}
