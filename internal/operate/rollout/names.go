package rollout

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"sync"
)

// EitherName returns a transport that accepts a certificate for the host of a request or for the name of the cluster. Nodes of an autoscaling
// group often share one certificate, which cannot contain their addresses.
func EitherName(base *http.Transport, cluster string) http.RoundTripper {
	return &eitherName{base: base, cluster: cluster}
}

type eitherName struct {
	base    *http.Transport
	cluster string
	hosts   sync.Map // host → *http.Transport; the TLS state does not contain the host if that is an address
}

func (e *eitherName) RoundTrip(r *http.Request) (*http.Response, error) {
	host := r.URL.Hostname()
	transport, found := e.hosts.Load(host)
	if !found {
		transport, _ = e.hosts.LoadOrStore(host, e.transport(host))
	}
	return transport.(*http.Transport).RoundTrip(r)
}

func (e *eitherName) transport(host string) *http.Transport {
	t := e.base.Clone()
	// A connection that is kept would stay with a node after the load balancer has taken that node out.
	t.DisableKeepAlives, t.TLSNextProto, t.ForceAttemptHTTP2 = true, nil, false
	config := t.TLSClientConfig
	if config == nil {
		config = new(tls.Config)
		t.TLSClientConfig = config
	}
	config.NextProtos = nil
	if config.InsecureSkipVerify {
		return t
	}
	config.InsecureSkipVerify = true // replaced by the verification below
	config.VerifyConnection = func(state tls.ConnectionState) error {
		leaf := state.PeerCertificates[0]
		options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool(), DNSName: host}
		for _, c := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(c)
		}
		if leaf.VerifyHostname(e.cluster) == nil {
			options.DNSName = e.cluster
		}
		_, err := leaf.Verify(options)
		return err
	}
	return t
}
