package existing

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/config"
)

func isTrue(text string) bool {
	on, ok := config.Bool(text)
	return ok && on
}

// listeners calls f with what each TCP listener of a server does in real handshakes. One that requires client certificates shows its own before it ends the
// handshake, but does not respond to requests.
func (r *run) listeners(f func(s *Server, address string, seen host.TLSListener)) {
	r.configured(func(s *Server) {
		if s.PID == 0 {
			r.pending(s.String(), needsStart(s))
			return
		}
		addresses := serverconfig.Addresses(s.Config.Settings)
		if len(addresses) == 0 {
			r.notApplicable("listener", "no TCP listener")
		}
		for _, address := range addresses {
			seen, err := r.TLSListener(r.ctx, address, "")
			if err != nil {
				r.unknown("TLS handshake with "+address, "a response", err)
				continue
			}
			f(s, address, seen)
		}
	})
}

var encrypted = check{
	id: "tls-only",
	verify: func(r *run) {
		r.listeners(func(s *Server, address string, seen host.TLSListener) {
			got := "refused"
			if seen.Plaintext != 0 {
				got = fmt.Sprintf("HTTP status %d without TLS", seen.Plaintext)
			}
			fix := []string{`# give each listener "tcp" a tls_cert_file and a tls_key_file, and remove tls_disable`}
			if s.Setting("listener.tcp.tls_cert_file") != "" {
				fix = s.set("listener.tcp", "tls_disable = false")
			}
			r.hold(seen.Plaintext == 0, address+", request without TLS", "refused", got, append(fix, s.restart())...)
		})
		r.configured(func(s *Server) {
			// The scheme of cluster_addr means nothing: servers always use TLS between each other.
			if rest, plain := strings.CutPrefix(s.Setting("api_addr"), "http://"); plain {
				r.fail("api_addr", "https://…", "http://"+rest, `sed -i 's|^\(\s*"\?api_addr"\?\s*[=:]\s*"\)http://|\1https://|' `+quote(s.configFiles()...), s.restart())
			}
		})
	},
}

var certificateUsable = check{
	id: "tls-certificate-usable",
	verify: func(r *run) {
		r.listeners(func(s *Server, address string, seen host.TLSListener) {
			c := seen.Certificate
			if c == nil {
				r.fail(address+", certificate", "a certificate", "none: no handshake succeeded", "# see tls-only")
				return
			}
			names := slices.Concat(c.DNSNames, c.Addresses)
			r.hold(len(names) > 0, address+", names of the certificate", "at least one", list(names, "none"), s.renew()...)
			left := int(c.NotAfter.Sub(seen.Checked).Hours() / 24)
			r.hold(seen.Checked.After(c.NotBefore) && left >= 7, address+", validity of the certificate", "now, and for 7 days",
				fmt.Sprintf("from %s to %s", c.NotBefore.Format("2006-01-02"), c.NotAfter.Format("2006-01-02")), s.renew()...)
		})
	},
}

// renew returns the command that requests another certificate for a server's key.
func (s *Server) renew() []string {
	key, certificate := s.Setting("listener.tcp.tls_key_file"), s.Setting("listener.tcp.tls_cert_file")
	if key == "" {
		return []string{"# see tls-only"}
	}
	key = s.OnHost(key)
	request := strings.TrimSuffix(key, path.Ext(key)) + ".csr"
	return []string{
		`openssl req -new -key ` + quote(key) + ` -subj "/CN=$(hostname -f)" -addext "subjectAltName=DNS:$(hostname -f)" -out ` + quote(request),
		"# have your CA sign " + quote(request) + ", write the certificate and those of intermediate CAs to " + quote(s.OnHost(certificate)) + ", then: " + s.reload(),
	}
}

var hsts = check{
	id: "tls-hsts",
	verify: func(r *run) {
		r.listeners(func(s *Server, address string, seen host.TLSListener) {
			if !isTrue(s.Setting("ui")) {
				r.notApplicable(address, "the web interface is off")
				return
			}
			got := seen.Health.HSTS
			if seen.Health.Status == 0 {
				for name := range s.Config.Settings.All() {
					if strings.HasPrefix(name, "listener.tcp.custom_response_headers.") && strings.HasSuffix(name, ".strict-transport-security") {
						got = "set by the configuration"
					}
				}
			}
			r.hold(got != "", address+", Strict-Transport-Security", "set", cmp.Or(got, "not set"),
				append(s.set("listener.tcp", `custom_response_headers { "default" = { "Strict-Transport-Security" = ["max-age=31536000"] } }`), s.reload())...)
		})
	},
}

var strongTLS = check{
	id: "tls-strong",
	verify: func(r *run) {
		r.listeners(func(s *Server, address string, seen host.TLSListener) {
			accepted, newest := []string{}, ""
			for _, v := range seen.Versions {
				switch {
				case v.Accepted && v.Version < "1.2":
					accepted = append(accepted, "TLS "+v.Version)
				case v.Accepted:
					newest = v.Version
				}
			}
			fix := s.set("listener.tcp", `tls_min_version = "tls12"`)
			if seen.WeakSuite != "" {
				accepted = append(accepted, seen.WeakSuite)
				fix = append(fix, "# remove tls_cipher_suites: the server's default is good")
			}
			if newest == "" && len(accepted) == 0 {
				r.fail(address, "TLS 1.2 or 1.3", "no handshake succeeded", "# see tls-only")
				return
			}
			r.hold(len(accepted) == 0, address+", TLS 1.0, 1.1 and weak cipher suites", "refused", list(accepted, "refused; TLS "+newest+" accepted"), append(fix, s.restart())...)
			if c := seen.Certificate; c != nil {
				weak := c.KeyType == "RSA" && c.KeyBits < 2048 || strings.Contains(c.Signature, "SHA1") || strings.Contains(c.Signature, "MD5")
				r.hold(!weak, address+", key and signature", "RSA of 2048 bits or better, SHA-256 or better", fmt.Sprintf("%s %d, %s", c.KeyType, c.KeyBits, c.Signature),
					"# make another key, and have your CA issue a certificate for it")
			}
		})
	},
}
