package nodeclient

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// ServerTransport returns a transport to the API of the node's server, with the CA and the proxy of the context.
func (n *Node) ServerTransport(certificate *tls.Certificate) *http.Transport {
	proxy, _ := n.session.context.proxy() // Load has checked it.
	return &http.Transport{
		Proxy:               http.ProxyURL(proxy),
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSHandshakeTimeout: 2 * connectTimeout,
		DisableKeepAlives:   true,
		TLSClientConfig: &tls.Config{
			MinVersion:           tls.VersionTLS12,
			RootCAs:              n.session.clusterCA,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
		},
	}
}

// CheckClusterCA returns an error unless the node's context names a CA as the CA of its cluster.
func (n *Node) CheckClusterCA(ca *x509.Certificate) error {
	if certificates.VerifyAtAnyDate([]*x509.Certificate{ca}, n.session.clusterCA, "") == nil {
		return nil
	}
	return hints.With(fmt.Errorf("the context %q is for a cluster with another CA", n.session.name),
		"select the right context and the right CA; if the CA is new, run imagebuild node context set with --cluster-ca")
}
