package unmanaged_test

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// finding is a row like [change], which also names text that must not appear.
type finding struct {
	name  string
	make  func(*machine)
	want  control.Outcome
	finds string
	never string
}

// expect checks one control on a hardened host with each change.
func expect(t *testing.T, check string, rows []finding) {
	t.Helper()
	c := controls(t)[check]
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			m := hardened()
			row.make(m)
			found := verify(t, c, m.host(t))
			said := text(found)
			if got := control.Worst(found); got != row.want || !strings.Contains(said, row.finds) {
				t.Errorf("%s, want %s with %q:\n%s", got, row.want, row.finds, said)
			}
			if row.never != "" && strings.Contains(said, row.never) {
				t.Errorf("it says %q:\n%s", row.never, said)
			}
		})
	}
}

// inListener adds settings to the listener of the hardened host.
func inListener(settings string) func(*machine) {
	return configured(`listener "tcp" {`, "listener \"tcp\" {\n"+settings)
}

func plaintext(m *machine) { m.listener = plainListener }

var (
	plainListener   = host.TLSListener{Plaintext: 200, HungUp: "tls: first record does not look like a TLS handshake"}
	closingListener = host.TLSListener{HungUp: "EOF", Versions: []host.TLSVersion{{Version: "1.3", Reason: "EOF"}}}
	clusterListener = host.TLSListener{Versions: []host.TLSVersion{{Version: "1.3", Reason: "remote error: tls: internal error"}}}
)

// withSockets gives the server listening sockets. Another process of its account listens on port 9999.
func withSockets(addresses ...string) func(*machine) {
	return func(m *machine) {
		tables := map[string]string{}
		for i, text := range append(addresses, "127.0.0.1:9999") {
			address, words, file := netip.MustParseAddrPort(text), "", "tcp"
			for raw := address.Addr().AsSlice(); len(raw) > 0; raw = raw[4:] {
				words += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(raw))
			}
			if address.Addr().Is6() {
				file = "tcp6"
			}
			tables[file] += fmt.Sprintf("  %d: %s:%04X 00000000:0000 0A 00000000:00000000 00:00000000 00000000   998  0 %d 1\n",
				i, words, address.Port(), 5000+i)
			if i < len(addresses) {
				m.Symlink(fmt.Sprintf("/proc/700/fd/%d", 20+i), fmt.Sprintf("socket:[%d]", 5000+i))
			}
		}
		for file, table := range tables {
			m.File("/proc/700/net/"+file, "  sl  local_address rem_address   st\n"+table)
		}
		m.File("/proc/700/net/fib_trie", "  |-- 192.0.2.2\n     /32 host LOCAL\n")
	}
}

func answers(address string, seen host.TLSListener) func(*machine) {
	return func(m *machine) { m.SetTLSListener(address, seen) }
}

func hangsUp(m *machine) {
	withSockets("0.0.0.0:8200")(m)
	m.listener = closingListener
	m.SetTLSListener("192.0.2.2:8200", closingListener)
}

func addListener(settings string) func(*machine) {
	return func(m *machine) { m.config += "listener \"tcp\" {\n" + settings + "\n}\n" }
}

const certificateFiles = "tls_cert_file = \"/opt/vault/tls/tls.crt\"\ntls_key_file = \"/opt/vault/tls/tls.key\"\n"

func TestListenersAreTheSocketsOfTheProcess(t *testing.T) {
	second := both(withSockets("0.0.0.0:8200", "192.0.2.2:8100"), answers("192.0.2.2:8100", plainListener))
	expect(t, "tls-plaintext-refused", []finding{
		{"a socket that is not in the file", second, control.Fail, "a reload does not close a listener", "sed "},
		{"the fix edits the second listener only", both(second, addListener("address = \"192.0.2.2:8100\"\ntls_disable = 1\n"+certificateFiles)),
			control.Fail, "~tls_disable = false~1", ""},
		{"another listener's certificate does not help", both(second, addListener("address = \"192.0.2.2:8100\"\ntls_disable = 1")),
			control.Fail, "# give the listener for 192.0.2.2:8100 a tls_cert_file", "sed "},
		{"a template", both(second, addListener(`address = "{{ GetPrivateIP }}:8100"`+"\ntls_disable = 1\n"+certificateFiles)),
			control.Fail, "~tls_disable = false~1", "tls_disable is set"},
		{"TLS is enabled in the file only", both(withSockets("0.0.0.0:8200"), plaintext), control.Fail, "a reload does not apply that", "sed "},
		{"TLS is disabled in the file only", both(withSockets("0.0.0.0:8200"), inListener("tls_disable = true")), control.Fail, "tls_disable is set", ""},
		{"the cluster's port and another process are left out", both(withSockets("[::]:8200", "[::]:8201"), answers("127.0.0.1:8201", clusterListener)),
			control.Pass, "[::]:8200", "8201"},
		{"no TLS on the port above the first", both(withSockets("0.0.0.0:8200", "0.0.0.0:8201"), answers("127.0.0.1:8201", plainListener)),
			control.Fail, "0.0.0.0:8201", ""},
		{"no socket yet", withSockets(), control.Unknown, "has not opened", ""},
		{"the sockets cannot be read", both(withSockets("0.0.0.0:8200"), deniedFile("/proc/700/fd")), control.Unknown, "permission denied", ""},
		{"too many connections for a file", func(m *machine) { m.File("/proc/700/net/tcp", "").FailFile("/proc/700/net/tcp", host.ErrTooLarge) },
			control.Pass, "[::]:8200", ""},
		{"a virtual address that another machine holds", withSockets("0.0.0.0:8200", "192.0.2.77:443"), control.Unknown, "not an address of this host", ""},
		{"it hangs up", hangsUp, control.Unknown, "without an answer", ""},
		{"it admits only its load balancer", both(hangsUp, inListener(`proxy_protocol_behavior = "deny_unauthorized"`)),
			control.Unknown, "proxy_protocol_authorized_addrs", ""},
		{"it admits the host's network", both(hangsUp, answers("192.0.2.2:8200", hardened().listener)), control.Pass, "", ""},
		{"it hangs up, and the file disables TLS", both(hangsUp, inListener("tls_disable = true")), control.Fail, "tls_disable is set", ""},
		{"api_addr stays while the listener has no TLS", both(plaintext, configured("https://vault", "http://vault")),
			control.Fail, "# when the listener uses TLS, change api_addr", "sed "},
		{"the environment replaces api_addr", func(m *machine) { m.process.Variables = map[string]string{"VAULT_API_ADDR": "http://a:8200"} },
			control.Fail, "VAULT_API_ADDR", "sed "},
	})
}

func TestCertificatesAreJudgedByTheirLifetime(t *testing.T) {
	const day = 24 * time.Hour
	valid := func(lifetime, left time.Duration) func(*machine) {
		return func(m *machine) {
			c := m.listener.Certificate
			c.NotAfter = m.listener.Checked.Add(left)
			c.NotBefore = c.NotAfter.Add(-lifetime)
		}
	}
	expect(t, "tls-certificate-valid", []finding{
		{"six days, just issued", valid(6*day, 6*day), control.Pass, "for 14 hours", ""},
		{"six days, two left", valid(6*day, 2*day), control.Pass, "", ""},
		{"six days, an hour left", valid(6*day, time.Hour), control.Fail, "subjectAltName=DNS:vault.example.net", ""},
		{"an hour, half of it left", valid(time.Hour, 30*time.Minute), control.Pass, "", ""},
		{"a year, eight days left", valid(365*day, 8*day), control.Pass, "for 7 days", ""},
		{"a year, six days left", valid(365*day, 6*day), control.Fail, "", ""},
		{"the issuer has expired", func(m *machine) { m.listener.Certificate.IssuerNotAfter = m.listener.Checked.Add(-day) },
			control.Fail, "its issuer's certificate expired", ""},
		{"it hangs up", hangsUp, control.Unknown, "without an answer", ""},
		{"no TLS", plaintext, control.Fail, "see tls-plaintext-refused", ""},
	})
}

func TestWeakProtocolsOfOneListener(t *testing.T) {
	old := func(m *machine) { m.listener.Versions[0].Accepted = true }
	expect(t, "tls-versions-new", []finding{
		{"it hangs up", hangsUp, control.Unknown, "without an answer", ""},
		{"it hangs up, and the file allows TLS 1.0", both(hangsUp, inListener(`tls_min_version = "tls10"`)), control.Fail, `"tls12"`, ""},
		{"one handshake is not answered", func(m *machine) { m.listener.HungUp = "EOF" }, control.Unknown, "EOF", ""},
		{"a minimum above the maximum would stop the server", both(old, inListener(`tls_max_version = "tls11"`)),
			control.Fail, "remove tls_max_version", "sed "},
		{"a stricter minimum in the file stays", both(old, inListener(`tls_min_version = "tls13"`)), control.Fail, "a reload does not apply", "sed "},
		{"a weak suite alone", func(m *machine) { m.listener.WeakSuite = "TLS_RSA_WITH_RC4_128_SHA" }, control.Fail, "RC4", "tls_min_version"},
		{"a small curve", func(m *machine) { m.listener.Certificate.KeyBits = 224 }, control.Fail, "ECDSA 224", ""},
	})
}

func TestTheValueOfStrictTransportSecurityCounts(t *testing.T) {
	noResponse := func(m *machine) { m.listener.Health = host.Health{Error: "remote error: tls: certificate required"} }
	revoked := inListener(`custom_response_headers { "default" = { "Strict-Transport-Security" = ["max-age=0"] } }`)
	sendsZero := func(m *machine) { m.listener.Health.HSTS = "max-age=0" }
	expect(t, "tls-headers-strict", []finding{
		{"max-age=0", both(revoked, sendsZero), control.Fail, "got max-age=0", "sed "},
		{"client certificates and the default", noResponse, control.Pass, "the server's default", ""},
		{"client certificates and max-age=0", both(noResponse, revoked), control.Fail, "set by the configuration", ""},
		{"the environment enables the interface", both(sendsZero, configured("ui = true", ""), func(m *machine) {
			m.process.Variables = map[string]string{"VAULT_UI": "true"}
		}), control.Fail, "", ""},
	})
}
