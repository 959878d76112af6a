package host

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// TLSListener is what a TLS server of this machine accepts and presents, found by real handshakes.
type TLSListener struct {
	Checked time.Time `json:"checked"` // UTC
	// Versions has one entry for each version that was offered alone, oldest first.
	Versions []TLSVersion `json:"versions"`
	// WeakSuite is a suite of TLS 1.2 without forward secrecy, or another that crypto/tls lists as insecure, which
	// the server accepted when only such were offered; empty when it refused.
	WeakSuite   string       `json:"weak_suite,omitempty"`
	Certificate *Certificate `json:"certificate"` // nil: no handshake reached it
	// Untrusted is why the certificate does not chain to the CA certificates; empty when it does. Expiry is not part of it:
	// the chain is verified at a time within the validity.
	Untrusted string `json:"untrusted,omitempty"`
	// IssuerOutdated is set when the chain is trusted, but one of its CA certificates has expired or is not valid yet.
	IssuerOutdated string `json:"issuer_outdated,omitempty"`
	// Plaintext is the HTTP status of a request without TLS; 0 when the server refused it, as it should. The status 400
	// with which Go's servers refuse counts as a refusal.
	Plaintext int    `json:"plaintext"`
	Health    Health `json:"health"`
	// HungUp is the reason of the first handshake that the server neither accepted nor refused with an alert. Such a
	// handshake proves nothing: a listener that admits only its load balancer ends all of them in this way.
	HungUp string `json:"hung_up,omitempty"`
}

// SpeaksTLS reports whether the server has accepted a handshake, or refused one with an alert.
func (l TLSListener) SpeaksTLS() bool {
	return slices.ContainsFunc(l.Versions, func(v TLSVersion) bool {
		return v.Accepted || strings.HasPrefix(v.Reason, remoteError)
	})
}

// InNetworkOf returns the argument of [Host.TLSListener] for an address in the network namespace of a process. With
// pid 0 it is the address itself.
func InNetworkOf(pid int, address string) string {
	if pid == 0 {
		return address
	}
	return address + "@" + strconv.Itoa(pid)
}

// TLSVersion is the result of a handshake that offered one version only.
type TLSVersion struct {
	Version  string `json:"version"` // "1.0" to "1.3"
	Accepted bool   `json:"accepted"`
	Suite    string `json:"suite,omitempty"`  // negotiated
	Reason   string `json:"reason,omitempty"` // of the refusal
}

// Certificate is the part of a leaf certificate that is checked.
type Certificate struct {
	Subject    string    `json:"subject"`
	Issuer     string    `json:"issuer"`
	DNSNames   []string  `json:"dns_names"`
	Addresses  []string  `json:"addresses"`
	NotBefore  time.Time `json:"not_before"`
	NotAfter   time.Time `json:"not_after"`
	KeyType    string    `json:"key_type"` // "RSA", "ECDSA", "Ed25519"
	KeyBits    int       `json:"key_bits"`
	Signature  string    `json:"signature"` // "ECDSA-SHA256"
	SelfSigned bool      `json:"self_signed"`
	// IssuerNotAfter is when the issuer's certificate expires, if the server has sent it along.
	IssuerNotAfter time.Time `json:"issuer_not_after,omitzero"`
}

// Covers returns an error when the certificate is not valid for a host name or an address.
func (c Certificate) Covers(name string) error {
	leaf := x509.Certificate{DNSNames: c.DNSNames}
	for _, a := range c.Addresses {
		leaf.IPAddresses = append(leaf.IPAddresses, net.ParseIP(a))
	}
	if err := leaf.VerifyHostname(name); err != nil {
		return fmt.Errorf("valid for %s only", strings.Join(slices.Concat(c.DNSNames, c.Addresses), ", "))
	}
	return nil
}

// Health is the response of sys/health, which needs no token.
type Health struct {
	Status  int    `json:"status"`          // of HTTP; 0: no response
	Error   string `json:"error,omitempty"` // why there was no response
	HSTS    string `json:"hsts"`            // Strict-Transport-Security
	Version string `json:"version"`         // of the server; empty when it is configured not to reveal it
}

// NeedsCertificate reports whether the server has refused the request because it had no client certificate.
func (h Health) NeedsCertificate() bool {
	return h.Error == noClientCertificate || strings.HasPrefix(h.Error, remoteError) && strings.Contains(h.Error, "certificate")
}

const noClientCertificate = "the server requires a client certificate"

const (
	// tlsTimeout is for one handshake with a server on the same machine.
	tlsTimeout = 3 * time.Second
	// maxHealth limits the response of sys/health, which is far smaller.
	maxHealth = 64 << 10
)

// TLSListener answers ErrNotRunning.
func (NotRunning) TLSListener(context.Context, string, string) (TLSListener, error) {
	return TLSListener{}, ErrNotRunning
}

// probeTLS makes one connection for each fact. It returns an error when the server cannot be reached or times out; a refused
// handshake is a fact.
func probeTLS(ctx context.Context, address string, caCertificates []byte) (TLSListener, error) {
	var roots *x509.CertPool
	if caCertificates != nil {
		roots = x509.NewCertPool()
		if !roots.AppendCertsFromPEM(caCertificates) {
			return TLSListener{}, errors.New("cannot read CA certificates: no certificate in PEM")
		}
	}
	seen := TLSListener{Checked: time.Now().UTC()}
	for _, version := range []uint16{tls.VersionTLS10, tls.VersionTLS11, tls.VersionTLS12, tls.VersionTLS13} {
		hand, err := shake(ctx, address, version, nil, nil)
		if err != nil {
			return TLSListener{}, err
		}
		v := TLSVersion{Version: strings.TrimPrefix(tls.VersionName(version), "TLS "), Accepted: hand.state != nil}
		if hand.state == nil {
			v.Reason = hand.refusal
			seen.HungUp = cmp.Or(seen.HungUp, hand.hungUp())
		} else {
			v.Suite = tls.CipherSuiteName(hand.state.CipherSuite)
			seen.setCertificate(hand.state.PeerCertificates, roots)
		}
		seen.Versions = append(seen.Versions, v)
	}
	weak, err := shake(ctx, address, tls.VersionTLS12, weakSuites(), nil)
	if err != nil {
		return TLSListener{}, err
	}
	seen.HungUp = cmp.Or(seen.HungUp, weak.hungUp())
	if weak.state != nil {
		seen.WeakSuite = tls.CipherSuiteName(weak.state.CipherSuite)
	}
	plain, err := requestPlaintext(ctx, address)
	if err != nil {
		return TLSListener{}, err
	}
	if seen.Plaintext = plain.Status; seen.Plaintext != 0 {
		seen.Health = plain
		return seen, nil
	}
	if seen.Certificate == nil { // Further handshakes would only fill the server's log.
		seen.Health.Error = noModernVersion
		return seen, nil
	}
	seen.Health = requestHealth(ctx, address)
	return seen, nil
}

// setCertificate describes the leaf and verifies its chain.
func (l *TLSListener) setCertificate(chain []*x509.Certificate, roots *x509.CertPool) {
	if len(chain) == 0 {
		return
	}
	leaf := chain[0]
	l.Certificate = describeCertificate(leaf)
	for _, c := range chain[1:] {
		if bytes.Equal(c.RawSubject, leaf.RawIssuer) && c.NotAfter.After(l.Certificate.IssuerNotAfter) {
			l.Certificate.IssuerNotAfter = c.NotAfter.UTC()
		}
	}
	if roots == nil {
		return
	}
	at := l.Checked
	if at.After(leaf.NotAfter) {
		at = leaf.NotAfter
	}
	if at.Before(leaf.NotBefore) {
		at = leaf.NotBefore
	}
	l.Untrusted, l.IssuerOutdated = "", ""
	switch err := certificates.VerifyAt(chain, roots, "", at); {
	case err == nil:
	case certificates.VerifyAtAnyDate(chain, roots, "") == nil:
		l.IssuerOutdated = err.Error()
	default:
		l.Untrusted = err.Error()
	}
}

// troubled reports whether the probe has met something that may be over in a moment: a slow or interrupted response, or a certificate that is about
// to be replaced or that is wrong only until the clock is set.
func (l TLSListener) troubled() bool {
	c := l.Certificate
	if l.Health.Status == 0 && !l.Health.NeedsCertificate() || c == nil || l.Untrusted != "" || l.IssuerOutdated != "" || l.Checked.Before(c.NotBefore) || l.Checked.After(c.NotAfter) {
		return true
	}
	// A server refuses a version with an alert. A connection that just ends belongs to a server that is stopping or overloaded.
	return slices.ContainsFunc(l.Versions, func(v TLSVersion) bool { return !v.Accepted && !strings.HasPrefix(v.Reason, remoteError) })
}

func describeCertificate(leaf *x509.Certificate) *Certificate {
	c := &Certificate{
		Subject: leaf.Subject.String(), Issuer: leaf.Issuer.String(), DNSNames: leaf.DNSNames,
		NotBefore: leaf.NotBefore.UTC(), NotAfter: leaf.NotAfter.UTC(), Signature: leaf.SignatureAlgorithm.String(),
		SelfSigned: bytes.Equal(leaf.RawIssuer, leaf.RawSubject) && leaf.CheckSignature(leaf.SignatureAlgorithm, leaf.RawTBSCertificate, leaf.Signature) == nil,
	}
	for _, ip := range leaf.IPAddresses {
		c.Addresses = append(c.Addresses, ip.String())
	}
	switch key := leaf.PublicKey.(type) {
	case *rsa.PublicKey:
		c.KeyType, c.KeyBits = "RSA", key.N.BitLen()
	case *ecdsa.PublicKey:
		c.KeyType, c.KeyBits = "ECDSA", key.Curve.Params().BitSize
	case ed25519.PublicKey:
		c.KeyType, c.KeyBits = "Ed25519", 256
	default:
		c.KeyType = leaf.PublicKeyAlgorithm.String()
	}
	return c
}

// weakSuites are those of TLS 1.2 that no server should accept any more: without forward secrecy, with
// RC4, with 3DES, or with CBC without countermeasures.
func weakSuites() []uint16 {
	var ids []uint16
	for _, s := range tls.InsecureCipherSuites() {
		if slices.Contains(s.SupportedVersions, tls.VersionTLS12) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// handshake is the result of one: state is nil when the server refused it.
type handshake struct {
	state   *tls.ConnectionState
	refusal string
}

// hungUp returns why a handshake ended without an answer, or "" if the server accepted it or sent an alert.
func (h handshake) hungUp() string {
	if strings.HasPrefix(h.refusal, remoteError) {
		return ""
	}
	return h.refusal
}

// shake offers one version. use, when there is one, gets the connection of a handshake that succeeded.
//
// A server that requires a client certificate ends the handshake only after it has negotiated a version and sent its own
// certificate, which is enough here.
func shake(ctx context.Context, address string, version uint16, suites []uint16, use func(net.Conn)) (handshake, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return handshake{}, err
	}
	defer conn.Close()
	var seen *tls.ConnectionState
	client := tls.Client(conn, &tls.Config{
		MinVersion: version, MaxVersion: version, CipherSuites: suites,
		InsecureSkipVerify: true, // every certificate is described; setCertificate verifies the chain
		VerifyConnection:   func(s tls.ConnectionState) error { seen = &s; return nil },
	})
	err = client.HandshakeContext(ctx)
	switch {
	case err == nil:
		state := client.ConnectionState()
		if use != nil {
			use(client)
		}
		return handshake{state: &state}, nil
	case isTimeout(err) || ctx.Err() != nil:
		return handshake{}, fmt.Errorf("cannot finish a handshake with %s: %w", address, err)
	case seen != nil:
		return handshake{state: seen}, nil
	}
	return handshake{refusal: plainReason(err)}, nil
}

// remoteError begins the reason of a handshake that the server has refused with an alert.
const remoteError = "remote error: "

// plainReason leaves out the client's port, so that equal refusals have equal texts.
func plainReason(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		if op.Op == "remote error" {
			return remoteError + op.Err.Error()
		}
		return op.Op + ": " + op.Err.Error()
	}
	return err.Error()
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, os.ErrDeadlineExceeded)
}

// dial connects to an address, which may be one of [InNetworkOf].
func dial(ctx context.Context, address string) (conn net.Conn, err error) {
	address, process, _ := strings.Cut(address, "@")
	if pid, _ := strconv.Atoi(process); pid != 0 {
		conn, err = dialInNetworkOf(ctx, pid, address)
	} else {
		conn, err = (&net.Dialer{Timeout: tlsTimeout}).DialContext(ctx, "tcp", address)
	}
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(tlsTimeout)
	if until, ok := ctx.Deadline(); ok && until.Before(deadline) {
		deadline = until
	}
	return conn, conn.SetDeadline(deadline)
}

// requestPlaintext sends a request without TLS. The status of the response is 0 when the server refused it.
func requestPlaintext(ctx context.Context, address string) (Health, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return Health{}, err
	}
	defer conn.Close()
	response, body, err := get(conn, address)
	switch {
	case isTimeout(err) || ctx.Err() != nil:
		return Health{}, fmt.Errorf("cannot check whether %s responds without TLS: %w", address, err)
	case err != nil:
		return Health{}, nil // it closed the connection, or the response is not HTTP
	case response.StatusCode == http.StatusBadRequest && strings.Contains(string(body), "HTTP request to an HTTPS server"):
		return Health{}, nil
	}
	return describeHealth(response, body), nil
}

// requestHealth uses the newest version of TLS that the server supports.
func requestHealth(ctx context.Context, address string) Health {
	var h Health
	for _, version := range []uint16{tls.VersionTLS13, tls.VersionTLS12} {
		hand, err := shake(ctx, address, version, nil, func(conn net.Conn) { h = readHealth(conn, address) })
		if err != nil {
			return Health{Error: err.Error()}
		}
		if hand.state != nil {
			if h.Status == 0 && h.Error == "" {
				h.Error = noClientCertificate
			}
			return h
		}
	}
	return Health{Error: noModernVersion}
}

const noModernVersion = "the server supports neither TLS 1.3 nor TLS 1.2"

func readHealth(conn net.Conn, address string) Health {
	response, body, err := get(conn, address)
	if err != nil {
		return Health{Error: plainReason(err)}
	}
	return describeHealth(response, body)
}

func describeHealth(response *http.Response, body []byte) Health {
	var health struct {
		Version string `json:"version"`
	}
	_ = json.Unmarshal(body, &health) // another form has no version
	return Health{Status: response.StatusCode, HSTS: response.Header.Get("Strict-Transport-Security"), Version: health.Version}
}

func get(conn net.Conn, address string) (*http.Response, []byte, error) {
	address, _, _ = strings.Cut(address, "@")
	if _, err := fmt.Fprintf(conn, "GET /v1/sys/health HTTP/1.1\r\nHost: %s\r\nUser-Agent: hostcheck\r\nConnection: close\r\n\r\n", address); err != nil {
		return nil, nil, err
	}
	response, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxHealth)), nil)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, body, err
}
