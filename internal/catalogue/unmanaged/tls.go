package unmanaged

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/vault/config"
)

func isTrue(text string) bool {
	on, ok := config.Bool(text)
	return ok && on
}

// variable returns a setting in the environment of a running server, and its name. The name has no prefix: "UI".
// OpenBao prefers its own variables, but also reads Vault's.
func (s *Server) variable(suffix string) (name, value string) {
	for _, prefix := range []string{"BAO_", "VAULT_"} {
		if value := s.Process.Variables[prefix+suffix]; value != "" && (prefix == "VAULT_" || s.Product.ID == "openbao") {
			return prefix + suffix, value
		}
	}
	return "", ""
}

const seeTLSOnly = "# see tls-plaintext-refused"

var encrypted = check{
	id: "tls-plaintext-refused",
	verify: func(r *run) {
		type place struct {
			server *Server
			block  int
		}
		reported, plain := map[place]bool{}, map[*Server]bool{}
		r.listeners(func(s *Server, l listener) {
			source := l.name + ", request without TLS"
			if l.seen.Plaintext == 0 {
				r.pass(source, "refused", "refused")
				return
			}
			if plain[s] = true; l.block != nil {
				reported[place{s, l.block.index}] = true
			}
			r.fail(source, "refused", fmt.Sprintf("HTTP status %d without TLS", l.seen.Plaintext), r.enableTLS(s, l.name, l.block)...)
		})
		r.configured(func(s *Server) {
			// The next start opens these listeners, also if they are closed now or did not answer.
			for _, b := range s.listenerBlocks() {
				if !isTrue(b.setting("tls_disable")) {
					continue
				}
				if plain[s] = true; !reported[place{s, b.index}] {
					r.fail("listener "+b.address(), "TLS", "tls_disable is set", r.enableTLS(s, b.address(), b)...)
				}
			}
			r.advertisesTLS(s, plain[s])
		})
	},
}

// enableTLS returns the fix for a listener without TLS.
func (r *run) enableTLS(s *Server, name string, b *listenerBlock) []string {
	name = oneLine(name)
	certificate, key := b.setting("tls_cert_file"), b.setting("tls_key_file")
	switch {
	case s.Dev:
		return []string{"# see " + ServerFound}
	case b == nil:
		return []string{
			"# if the configuration still has the listener for " + name + ", give it a tls_cert_file and a tls_key_file, " +
				"and remove tls_disable", "# a reload does not close a listener", s.restart(),
		}
	case !isTrue(b.setting("tls_disable")):
		return []string{"# the configuration enables TLS for " + name + ", but a reload does not apply that", s.restart()}
	case certificate == "" || key == "" || !r.exists(s.OnHost(certificate)) || !r.exists(s.OnHost(key)):
		return []string{"# give the listener for " + name + " a tls_cert_file and a tls_key_file, and remove tls_disable", s.restart()}
	}
	fix := append(s.setIn("listener.tcp", b.index, "tls_disable = false"), s.restart())
	return unsure("this shuts out all who use "+name+" now. When clients, proxies and members are ready for https:", fix...)
}

// advertisesTLS checks the address to which the server redirects clients. The scheme of cluster_addr does not matter,
// because servers always use TLS between each other.
func (r *run) advertisesTLS(s *Server, hasPlainListener bool) {
	variable, address := s.variable("API_ADDR")
	address = cmp.Or(address, s.Setting("api_addr"))
	if !strings.HasPrefix(strings.ToLower(address), "http://") {
		return
	}
	secure := "https://" + address[len("http://"):]
	fix := []string{"# when the listener uses TLS, change " + cmp.Or(variable, "api_addr") + " to " + oneLine(secure)}
	_, port := splitAddress(strings.TrimSuffix(address, "/"))
	leadsToTLS := !hasPlainListener && slices.Contains(s.ports(), port) // Another port is that of a load balancer.
	if variable == "" && leadsToTLS && isPlainWord(secure) {
		fix = s.set(`api_addr = "` + secure + `"`)
	}
	r.fail(cmp.Or(variable, "api_addr"), "https://…", address, append(fix, s.restart())...)
}

var hsts = check{
	id: "tls-headers-strict",
	verify: func(r *run) {
		r.listeners(func(s *Server, l listener) {
			source, want := l.name+", Strict-Transport-Security", "a max-age above 0"
			_, ui := s.variable("UI")
			readable := s.Config != nil && s.Config.Settings != nil
			if ui == "" && readable && !s.Dev {
				ui = cmp.Or(s.Setting("ui"), "false")
			}
			if ui != "" && !isTrue(ui) {
				r.moot(l.name, "the web interface is off")
				return
			}
			if l.seen.Plaintext != 0 {
				r.fail(source, want, "no TLS, without which browsers ignore the header", seeTLSOnly)
				return
			}
			configured, isSet := l.block.transportSecurity()
			header, origin := l.seen.Health.HSTS, ""
			// Without a client certificate, or a header of the load balancer, there is no response of the API.
			if status := l.seen.Health.Status; header == "" && (status == 0 || status == 400) {
				switch {
				case l.block == nil:
					r.unknown(source, want, fmt.Errorf("the listener did not answer a request: %s", l.seen.Health.Error))
					return
				case !isSet:
					r.pass(source, want, "the server's default")
					return
				}
				header, origin = configured, ", set by the configuration"
			}
			const setting = `"Strict-Transport-Security" = ["max-age=31536000"]`
			fix := []string{"# in custom_response_headers of the listener for " + oneLine(l.name) + ": " + setting, s.restart()}
			if l.block != nil && !l.block.hasHeaders() {
				fix = append(s.setIn("listener.tcp", l.block.index, `custom_response_headers { "default" = { `+setting+` } }`), s.reload())
			}
			r.hold(maxAge(header) > 0, source, want, cmp.Or(header, "not set")+origin, fix...)
		})
	},
}

// transportSecurity returns the value that a block gives to the header Strict-Transport-Security.
func (b *listenerBlock) transportSecurity() (header string, isSet bool) {
	if b == nil {
		return "", false
	}
	parts := b.Texts("custom_response_headers.default.strict-transport-security")
	return strings.Join(parts, "; "), len(parts) > 0
}

// hasHeaders reports whether a block sets any response headers.
func (b *listenerBlock) hasHeaders() bool {
	return slices.ContainsFunc(b.Names(), func(name string) bool { return strings.HasPrefix(name, "custom_response_headers") })
}

var maxAgeDirective = lazy.Regexp(`(?i)(?:^|;)\s*max-age\s*=\s*"?([0-9]{1,12})"?\s*(?:;|$)`)

// maxAge returns the seconds for which a header Strict-Transport-Security holds. With 0 it revokes an earlier one.
func maxAge(header string) (seconds int64) {
	if m := maxAgeDirective().FindStringSubmatch(header); m != nil {
		seconds, _ = strconv.ParseInt(m[1], 10, 64)
	}
	return seconds
}

// oldVersions are the values of tls_min_version and tls_max_version for TLS 1.0 and 1.1.
var oldVersions = []string{"tls10", "tls11"}

var strongTLS = check{
	id: "tls-versions-new",
	verify: func(r *run) {
		r.listeners(func(s *Server, l listener) {
			r.strongProtocol(s, l)
			c := l.seen.Certificate
			if c == nil {
				return
			}
			weak := c.KeyType == "RSA" && c.KeyBits < 2048 || c.KeyType == "ECDSA" && c.KeyBits < 256 ||
				strings.Contains(c.Signature, "SHA1") || strings.Contains(c.Signature, "MD")
			r.hold(!weak, l.name+", key and signature", "RSA of 2048 bits or better, SHA-256 or better",
				fmt.Sprintf("%s %d, %s", c.KeyType, c.KeyBits, c.Signature),
				"# make another key, and have your CA issue a certificate for it")
		})
		if control.Worst(r.out) == control.Fail {
			return
		}
		// The next start applies these settings, also to a listener that is strong now or did not answer.
		for _, s := range r.servers {
			for _, b := range s.listenerBlocks() {
				if oldest := b.setting("tls_min_version"); slices.Contains(oldVersions, oldest) && !isTrue(b.setting("tls_disable")) {
					r.fail("listener "+b.address()+", tls_min_version", "tls12 or tls13", oldest,
						append(s.refuseOldVersions(b.address(), b), s.restart())...)
				}
			}
		}
	},
}

// strongProtocol checks the versions and cipher suites that a listener accepts.
func (r *run) strongProtocol(s *Server, l listener) {
	source := l.name + ", TLS 1.0, 1.1 and weak cipher suites"
	var weak, fix []string
	newest := ""
	for _, v := range l.seen.Versions {
		switch {
		case v.Accepted && v.Version < "1.2":
			weak = append(weak, "TLS "+v.Version)
			fix = s.refuseOldVersions(l.name, l.block)
		case v.Accepted:
			newest = v.Version
		}
	}
	if l.seen.WeakSuite != "" {
		weak = append(weak, l.seen.WeakSuite)
		fix = append(fix, "# remove tls_cipher_suites from the listener for "+oneLine(l.name)+": the server's default is good")
	}
	switch {
	case len(weak) > 0:
		r.fail(source, "refused", list(weak, ""), append(fix, s.restart())...)
	case l.seen.HungUp != "" && l.seen.Plaintext == 0:
		r.unknown(source, "refused", fmt.Errorf("a handshake ended without an answer: %s", l.seen.HungUp))
	case newest == "":
		r.fail(l.name, "TLS 1.2 or 1.3", "no handshake succeeded", l.noHandshake())
	default:
		r.pass(source, "refused", "refused; TLS "+newest+" accepted")
	}
}

// refuseOldVersions returns the fix for a listener that accepts TLS 1.0 or 1.1.
func (s *Server) refuseOldVersions(name string, b *listenerBlock) []string {
	const setting = `tls_min_version = "tls12"`
	switch name = oneLine(name); {
	case b == nil || slices.Contains(oldVersions, b.setting("tls_max_version")): // The server would not start.
		return []string{"# in the listener for " + name + ", remove tls_max_version and set " + setting}
	case b.setting("tls_min_version") != "" && !slices.Contains(oldVersions, b.setting("tls_min_version")):
		return []string{"# the configuration disables them for " + name + ", but a reload does not apply that"}
	}
	return s.setIn("listener.tcp", b.index, setting)
}

// noHandshake returns the fix for a listener with which no handshake succeeded.
func (l listener) noHandshake() string {
	if l.seen.Plaintext != 0 {
		return seeTLSOnly
	}
	return "# the listener for " + oneLine(l.name) + " refuses every client: the server's log says why"
}
