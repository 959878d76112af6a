package rack

import (
	"bufio"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
)

// mediaTLS is for BMCs that take a medium only by HTTPS. The file contains a certificate and its key. Without one, a
// certificate is made when the first BMC asks.
func mediaTLS(file, host string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if file == "" {
		made := sync.OnceValues(func() (*tls.Certificate, error) { return selfSigned(host) })
		config.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return made() }
		return config, nil
	}
	content, err := keyfile.Read(file)
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(content, content)
	if err != nil {
		return nil, hints.With(err, "put the certificate, its chain and its private key into this one PEM file")
	}
	if err := certificate.Leaf.VerifyHostname(host); err != nil {
		return nil, hints.With(err, "issue it for "+host+", or set media_host to one of its names")
	}
	config.Certificates = []tls.Certificate{certificate}
	return config, nil
}

// selfSigned uses RSA and a long validity, because BMCs have old libraries and wrong clocks.
func selfSigned(host string) (*tls.Certificate, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "imagebuild rack"},
		NotBefore: time.Unix(0, 0), NotAfter: time.Now().AddDate(10, 0, 0)}
	if ip := net.ParseIP(host); ip != nil {
		template.IPAddresses = []net.IP{ip}
	} else {
		template.DNSNames = []string{host}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// optionalTLS accepts connections with and without TLS, so that HTTPS needs no further port in a site's firewalls.
type optionalTLS struct {
	net.Listener
	config *tls.Config
}

// tlsHandshake is the first byte that a TLS client sends.
const tlsHandshake = 0x16

// Accept leaves the decision to the first read, so that a silent client delays nobody else.
func (l optionalTLS) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return undecidedConn{conn, sync.OnceValue(func() net.Conn {
		plain := bufferedConn{conn, bufio.NewReader(conn)}
		if first, err := plain.reader.Peek(1); err == nil && first[0] == tlsHandshake {
			return tls.Server(plain, l.config)
		}
		return plain
	})}, nil
}

type undecidedConn struct {
	net.Conn
	decided func() net.Conn
}

func (c undecidedConn) Read(p []byte) (int, error)  { return c.decided().Read(p) }
func (c undecidedConn) Write(p []byte) (int, error) { return c.decided().Write(p) }

type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
