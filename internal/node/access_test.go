package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// parseWithServer parses a node.hcl with a server block, for an image with the usual ports unless they are given.
func parseWithServer(server, more string, parameters ...string) (*Config, error) {
	all := map[string]string{settings.Extra: "", "api_port": "8200", "member_port": "8220", "agent_port": "9810"}
	for i := 0; i < len(parameters); i += 2 {
		all[parameters[i]] = parameters[i+1]
	}
	return Parse("node.hcl", []byte(`cluster { name = "test" }
api_addr     = "https://10.0.0.1:8200"
cluster_addr = "https://10.0.0.1:8201"
firewall {
  cluster_peers = ["10.0.0.0/24"]
  egress        = ["10.3.0.0/24"]
}
server {
`+server+"\n}\n"+more), ImageOf("vault", all))
}

func tcpListener(lines ...string) string {
	return "listener \"tcp\" {\n" + strings.Join(lines, "\n") + "\n}\n"
}

const (
	onlyProxies      = "proxy_protocol_behavior = \"deny_unauthorized\"\nproxy_protocol_authorized_addrs = \"10.9.0.1\""
	onlyCertificates = "tls_require_and_verify_client_cert = true\ntls_client_ca_file = \"file:/etc/clients.pem\""
)

func TestOwnListenersExistOnlyIfTheAPITurnsClientsAway(t *testing.T) {
	const api, own = "[::]:8200 [::]:8201", "; [::]:8220 127.0.0.2:8221; 127.0.0.1:8221 127.0.0.3:8221"
	const forwarders = `x_forwarded_for_authorized_addrs = "10.9.0.1"`
	for _, c := range []struct{ server, more, want string }{
		{"ui = true", "", api},
		{tcpListener(strings.Replace(onlyProxies, "deny_un", "allow_", 1)), "", api},
		{tcpListener(forwarders), "", api},
		{tcpListener("tls_disable_client_certs = true"), "", api},
		{tcpListener(`address = "0.0.0.0:8443"`, onlyCertificates), "", api + "; 0.0.0.0:8443 127.0.0.2:8221"},
		{tcpListener("tls_disable_client_certs = true"), `auth "cert" {}`, api + own},
		{tcpListener(onlyProxies), "", api + own},
		{tcpListener(onlyCertificates), "", api + own},
		{tcpListener(forwarders, "x_forwarded_for_reject_not_present = true"), "", api + own},
	} {
		config, err := parseWithServer(c.server, c.more)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, l := range config.OpenListeners(8200, 8201, "/ca.crt") {
			got = append(got, fmt.Sprint(l.Address, " ", l.Cluster))
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: listeners %s, want %s", c.server, got, c.want)
		}
	}
}

func TestMembersListenerStillRequiresACertificate(t *testing.T) {
	config, err := parseWithServer(tcpListener(onlyProxies, onlyCertificates, `tls_min_version = "tls13"`), "")
	if err != nil {
		t.Fatal(err)
	}
	config.OpenListeners(8200, 8201, "/ca.crt") // must not change the configuration
	listeners := config.OpenListeners(8200, 8201, "/ca.crt")
	for i, want := range []string{
		"true file:/etc/clients.pem 10.9.0.1,127.0.0.1 tls13", "true /ca.crt  tls13", "   tls13",
	} {
		s := listeners[i].Settings
		got := strings.Join([]string{s.Text("tls_require_and_verify_client_cert"), s.Text("tls_client_ca_file"),
			s.Text("proxy_protocol_authorized_addrs"), s.Text("tls_min_version")}, " ")
		if got != want {
			t.Errorf("listener %s has %q, want %q", listeners[i].Address, got, want)
		}
	}
}

func TestListenersAndDestinationsThatCannotWorkAreRefused(t *testing.T) {
	consul := func(address string) string { return "service_registration \"consul\" {\n" + address + "\n}" }
	for _, c := range []struct {
		server, want string
		parameters   []string
	}{
		{tcpListener(`address = "127.0.0.1:8201"`), "a port that cluster_port needs", nil},
		{tcpListener(`address = "0.0.0.0:9810"`), "a port that agent_port needs", nil},
		{tcpListener(`address = "0.0.0.0:8221"`), "a port that member_port needs", nil},
		{tcpListener(`address = "0.0.0.0:443"`), "bake the image with api_port = 443", nil},
		{tcpListener(`address = "10.0.0.1:8443"`, onlyProxies), "add 10.0.0.1 to proxy_protocol_authorized_addrs", nil},
		{tcpListener(onlyProxies), "which is the image's agent_port", []string{"agent_port", "8221"}},
		{consul(""), "local agent of Consul", nil},
		{consul(`address = "https://10.4.0.1:8501"`), "10.4.0.1 is not in firewall.egress", nil},
		{`telemetry { statsite_address = "10.4.0.1:8125" }`, "10.4.0.1 is not in firewall.egress", nil},
		{consul(`address = "10.3.0.1:8500"`), "", nil},
		{tcpListener(`address = "0.0.0.0:443"`) + tcpListener(`address = "0.0.0.0:8200"`), "", []string{"api_port", "443"}},
	} {
		_, err := parseWithServer(c.server, "", c.parameters...)
		if (err == nil) != (c.want == "") || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: %v, want %q", c.server, err, c.want)
		}
	}
}

func TestDiscoveredMembersAreExpectedAtPort443OnSuchAnImage(t *testing.T) {
	for port, want := range map[string]int{"": 443, "port = 8200": 8200} {
		config, err := parseWithServer("", "join {\nsrv = \"_vault._tcp.example.net\"\n"+port+"\n}", "api_port", "443")
		if err != nil || config.Join.Port != want {
			t.Errorf("%q: %+v, %v", port, config, err)
		}
	}
}
