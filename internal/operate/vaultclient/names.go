package vaultclient

import (
	"cmp"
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
		t := transportTo(e.base, host, e.cluster)
		// A connection that is kept would stay with a node after the load balancer has taken that node out.
		t.DisableKeepAlives = true
		transport, _ = e.hosts.LoadOrStore(host, t)
	}
	return transport.(*http.Transport).RoundTrip(r)
}

// transportTo returns a transport for one host. It uses HTTP/1.1, because the window of HTTP/2 would limit an upload
// over a long distance.
func transportTo(base *http.Transport, host, cluster string) *http.Transport {
	t := base.Clone()
	t.TLSNextProto = nil
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
	config := t.TLSClientConfig
	if config == nil {
		config = &tls.Config{MinVersion: tls.VersionTLS12}
		t.TLSClientConfig = config
	}
	config.NextProtos = nil
	onlyOneName := host == cluster && config.ServerName == ""
	if config.InsecureSkipVerify || onlyOneName {
		return t
	}
	config.InsecureSkipVerify = true // replaced by the verification below
	config.VerifyConnection = func(state tls.ConnectionState) error {
		leaf := state.PeerCertificates[0]
		options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool(), DNSName: cmp.Or(host, cluster)}
		for _, c := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(c)
		}
		// The name that this client has asked for is a third name only in the handshake with an HTTPS proxy.
		for _, name := range []string{cluster, state.ServerName} {
			if name != "" && leaf.VerifyHostname(name) == nil {
				options.DNSName = name
			}
		}
		_, err := leaf.Verify(options)
		return err
	}
	return t
}
