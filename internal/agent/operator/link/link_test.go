package link_test

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// serve returns the address of a server on loopback. Without a configuration, it closes each connection at once.
func serve(t *testing.T, config *tls.Config) net.Listener {
	listener, err := net.Listen("tcp", porttest.Address(t, "127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			if config != nil {
				_ = tls.Server(conn, config).Handshake()
			}
			conn.Close()
		}
	}()
	return listener
}

func TestConnectReportsHowFarItGets(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	with := func(issuer *certtest.CA, valid certtest.Validity, name string) *tls.Config {
		pair, err := tls.X509KeyPair(issuer.Issue(valid, name))
		if err != nil {
			t.Fatal(err)
		}
		return &tls.Config{Certificates: []tls.Certificate{pair}}
	}
	mutual := with(ca, certtest.Today(), "node.example")
	mutual.ClientAuth, mutual.MaxVersion = tls.RequireAnyClientCert, tls.VersionTLS12
	past := certtest.Validity{From: time.Now().Add(-30 * time.Minute), Until: time.Now().Add(-time.Minute)}
	closed := serve(t, nil)
	for name, c := range map[string]struct {
		server net.Listener
		want   link.Stage
	}{
		"a valid certificate":              {serve(t, with(ca, certtest.Today(), "node.example")), link.Verified},
		"a client certificate is required": {serve(t, mutual), link.Verified},
		"an expired certificate":           {serve(t, with(ca, past, "node.example")), link.Connected},
		"another name":                     {serve(t, with(ca, certtest.Today(), "other.example")), link.Connected},
		"another CA":                       {serve(t, with(certtest.NewCA(t, certtest.Today()), certtest.Today(), "node.example")), link.Connected},
		"no handshake":                     {serve(t, nil), link.Connected},
		"a closed port":                    {closed, link.Refused},
	} {
		closed.Close()
		e := link.Endpoint{Address: c.server.Addr().String(), CAs: certificates.Pool(ca.PEM), Names: []string{"127.0.0.1", "node.example"}}
		got := link.Connect(t.Context(), e)
		if got.Stage != c.want || (got.Problem == "") != (c.want == link.Verified) || len(got.Addresses) != 1 {
			t.Errorf("%s: got %+v, want the stage %d", name, got, c.want)
		}
	}
}

func TestOnlyALinkThatHasFallenBackIsWorse(t *testing.T) {
	for name, c := range map[string]struct {
		before, after              link.Stage
		clusterPort, sealed, worse bool
	}{
		"a dead member":                 {before: link.Silent, after: link.Silent},
		"a certificate that is mended":  {before: link.Connected, after: link.Verified},
		"a certificate that is spoilt":  {before: link.Verified, after: link.Connected, worse: true},
		"a stopped server is shut out":  {before: link.Refused, after: link.Silent, worse: true},
		"a sealed server's Raft":        {before: link.Connected, after: link.Refused, clusterPort: true, sealed: true},
		"a sealed server is shut out":   {before: link.Connected, after: link.Silent, clusterPort: true, sealed: true, worse: true},
		"a sealed server's API":         {before: link.Verified, after: link.Refused, sealed: true, worse: true},
		"another machine's closed port": {before: link.Connected, after: link.Refused, clusterPort: true, worse: true},
	} {
		err := link.Worse([]link.Link{{Name: "a", Stage: c.before}}, []link.Link{{Name: "a", Stage: c.after, ClusterPort: c.clusterPort}}, c.sealed)
		if (err != nil) != c.worse {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
