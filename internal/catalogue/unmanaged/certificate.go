package unmanaged

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var certificateUsable = check{
	id: "tls-certificate-valid",
	verify: func(r *run) {
		r.listeners(func(s *Server, l listener) {
			c, now := l.seen.Certificate, l.seen.Checked
			if c == nil {
				r.fail(l.name+", certificate", "a certificate", "none: no handshake succeeded", l.noHandshake())
				return
			}
			names := slices.Concat(c.DNSNames, c.Addresses)
			if len(names) == 0 {
				r.fail(l.name+", names of the certificate", "at least one", "none", r.renew(s, l)...)
			} else {
				r.pass(l.name+", names of the certificate", "at least one", list(names, ""))
			}
			source, want := l.name+", validity of the certificate", "now, and for "+durationText(reserve(c.NotBefore, c.NotAfter))
			got := "from " + c.NotBefore.Format(minutes) + " to " + c.NotAfter.Format(minutes)
			switch {
			case !lasts(c.NotBefore, c.NotAfter, now):
				r.fail(source, want, got, r.renew(s, l)...)
			case !c.IssuerNotAfter.IsZero() && c.IssuerNotAfter.Before(now):
				r.fail(source, want, "its issuer's certificate expired on "+c.IssuerNotAfter.Format(minutes),
					"# put the current certificate of "+oneLine(c.Issuer)+" into the listener's tls_cert_file, then: "+s.reload())
			default:
				r.pass(source, want, got)
			}
		})
	},
}

// minutes is the format of times in findings.
const minutes = "2006-01-02 15:04 MST"

// reserve returns how long before its end a certificate has to be replaced: a week, or a tenth of a short lifetime.
// Programs that renew certificates do so earlier, Vault Agent at the latest when a tenth is left.
func reserve(notBefore, notAfter time.Time) time.Duration {
	return min(7*24*time.Hour, max(notAfter.Sub(notBefore)/10, 0))
}

// lasts reports whether a certificate is valid, and does not have to be replaced yet.
func lasts(notBefore, notAfter, now time.Time) bool {
	return !now.Before(notBefore) && notAfter.Sub(now) >= reserve(notBefore, notAfter)
}

func durationText(d time.Duration) string {
	switch hours := int(d.Hours()); {
	case hours >= 48:
		return fmt.Sprintf("%d days", hours/24)
	case hours >= 2:
		return fmt.Sprintf("%d hours", hours)
	}
	return d.Round(time.Second).String()
}

// renew returns the fix for a listener that needs another certificate.
func (r *run) renew(s *Server, l listener) []string {
	key, file := l.block.setting("tls_key_file"), l.block.setting("tls_cert_file")
	if key == "" || file == "" {
		return []string{"# give the listener for " + oneLine(l.name) + " another certificate", s.restart()}
	}
	c, err := s.certificate(r.Host, l.block)
	if err == nil && !presents(l, c) && lasts(c.NotBefore, c.NotAfter, l.seen.Checked) && len(c.DNSNames)+len(c.IPAddresses) > 0 {
		return []string{
			"# " + quote(s.OnHost(file)) + " has been renewed, but the server has not read it: do this after each renewal",
			s.reload(),
		}
	}
	if strings.HasPrefix(file, "/etc/letsencrypt/") {
		return []string{"# find out why the certificate was not renewed: certbot renew --dry-run", "# then: " + s.reload()}
	}
	var names []string
	for _, name := range l.seen.Certificate.DNSNames {
		names = append(names, "DNS:"+name)
	}
	for _, address := range l.seen.Certificate.Addresses {
		names = append(names, "IP:"+address)
	}
	extension := `"subjectAltName=DNS:$(hostname -f)"`
	if len(names) > 0 {
		extension = quote("subjectAltName=" + strings.Join(names, ","))
	}
	return []string{
		"# request a certificate for all names by which clients reach the server, for example:",
		"# openssl req -new -key " + quote(s.OnHost(key)) + ` -subj "/CN=$(hostname -f)" -addext ` + extension,
		"# write it and the certificates of intermediate CAs to " + quote(s.OnHost(file)) + ", then: " + s.reload(),
	}
}

// certificate reads the certificate that a block names.
func (s *Server) certificate(h host.Host, b *listenerBlock) (*x509.Certificate, error) {
	file := s.OnHost(b.setting("tls_cert_file"))
	rest, err := h.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read the server's certificate: %w", err)
	}
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return nil, fmt.Errorf("%s has no certificate in PEM", file)
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		leaf, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		return leaf, nil
	}
}

// presents reports whether a listener has presented a certificate.
func presents(l listener, c *x509.Certificate) bool {
	seen := l.seen.Certificate
	return seen != nil && c.Subject.String() == seen.Subject && c.NotAfter.Equal(seen.NotAfter)
}
