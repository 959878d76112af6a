// Package redfish controls a physical machine through its baseboard management controller (BMC): power, the source of
// the next boot, virtual media and Secure Boot.
//
// The names of values and the format of errors come from gofish. Its client is not used, because it would link every
// Redfish resource into imagebuild. Resources are decoded into small structs instead of gofish's complete ones, which
// hide their links, cannot tell an absent property from an empty one, and follow a collection's pages without a limit.
package redfish

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// Config says how to reach a machine's BMC.
type Config struct {
	Address     string // HOST, HOST:PORT or https://HOST[:PORT]
	Username    string
	Password    interface{ Reveal() []byte }
	CA          *x509.CertPool   // nil: the roots of this host
	Fingerprint string           // SHA-256 of the BMC's certificate, which is then trusted instead of CA
	System      string           // Id of the system, for a BMC that has several
	MAC         net.HardwareAddr // selects one of several systems if System is empty
	Timeout     time.Duration    // of one request; default one minute
	Patience    time.Duration    // with an error that may pass; default: Timeout
	// Wrap may put a transport before the one that connects to the BMC.
	Wrap func(http.RoundTripper) http.RoundTripper
}

// Password wraps a password so that it is never printed.
func Password(text string) reference.Secret { return reference.NewSecret([]byte(text)) }

// ParseAddress returns the host of a [Config.Address], with its port unless that is 443. Its errors do not repeat the
// address, which could contain a password.
func ParseAddress(address string) (string, error) {
	if ip, err := netip.ParseAddr(address); err == nil && ip.Is6() {
		address = "[" + address + "]"
	}
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	const form = "write HOST, HOST:PORT or https://HOST:PORT"
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Hostname() == "":
		return "", hints.With(errors.New("not the address of a BMC"), form)
	case u.Scheme != "https":
		return "", hints.With(errors.New("a BMC is reached only by HTTPS"), form)
	case u.User != nil:
		return "", hints.With(errors.New("the address of a BMC must not contain a user or a password"), form)
	case u.RawQuery != "" || u.Fragment != "" || !strings.HasPrefix("/redfish/v1/", strings.TrimSuffix(u.Path, "/")+"/"):
		return "", hints.With(errors.New("the address of a BMC must not contain a path"), form)
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return "", hints.With(errors.New("the port of a BMC must be between 1 and 65535"), form)
	}
	return canonicalHost(u), nil
}

func canonicalHost(u *url.URL) string {
	return strings.ToLower(strings.TrimSuffix(strings.TrimSuffix(u.Host, ":"), ":443"))
}

// CheckFingerprint reports whether the text is valid as [Config.Fingerprint].
func CheckFingerprint(text string) error {
	_, err := parseFingerprint(text)
	return err
}

func parseFingerprint(text string) ([]byte, error) {
	digits := strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "sha256:")
	sum, err := hex.DecodeString(strings.ReplaceAll(digits, ":", ""))
	if err != nil || len(sum) != sha256.Size {
		return nil, hints.With(fmt.Errorf("%q is not a SHA-256 fingerprint", text),
			"write 64 hexadecimal digits, with or without colons")
	}
	return sum, nil
}

// Fingerprint returns the value that pins a certificate.
func Fingerprint(c *x509.Certificate) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(c.Raw)) }

// tls verifies the BMC's certificate during the handshake, so no password is sent to an untrusted peer.
func (c Config) tls() (*tls.Config, error) {
	config := &tls.Config{RootCAs: c.CA, MinVersion: tls.VersionTLS12}
	if c.Fingerprint == "" {
		return config, nil
	}
	pinned, err := parseFingerprint(c.Fingerprint)
	if err != nil {
		return nil, err
	}
	// The pin replaces the checks of issuer, name and date, all of which a factory certificate fails.
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if sum := sha256.Sum256(s.PeerCertificates[0].Raw); !bytes.Equal(sum[:], pinned) {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates,
				Err: errors.New("it differs from the pinned one")}
		}
		return nil
	}
	return config, nil
}
