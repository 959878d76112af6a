package node_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	listenerFiles = "cert = \"file:/c.pem\"\nkey = \"file:/c.key\"\n"
	listenerACME  = "acme {\ndirectory = \"https://ca.example.net/directory\"\naccount_key = \"file:/a.key\"\n}\n"
	acmeFirewall  = "firewall {\nstrict_egress = true\nacme_servers = [\"10.3.0.7\"]\n}\n"
	onlyProxies   = "listener \"tcp\" {\nproxy_protocol_behavior = \"deny_unauthorized\"\nproxy_protocol_authorized_addrs = \"10.0.8.0/28\"\n}\n"
)

func parseWithListener(inBlock, beside string) (*node.Config, error) {
	if !strings.Contains(beside, "firewall") {
		beside += "firewall {}\n"
	}
	return node.Parse("node.hcl", []byte(`cluster { name = "test" }
api_addr     = "https://10.0.0.1:8200"
cluster_addr = "https://10.0.0.1:8201"
client_listener {
names = ["vault.example.net"]
ca    = "file:/company.pem"
`+inBlock+"}\n"+beside), node.Image{Server: "vault", ClusterPort: 8201})
}

func TestClientListenerRefusals(t *testing.T) {
	for _, c := range []struct{ inBlock, beside, want string }{
		{"", "", "client_listener has no certificate"},
		{"cert = \"file:/c.pem\"\n", "", "cert without key"},
		{listenerFiles + listenerACME, acmeFirewall, "acme excludes cert and key"},
		{"acme { directory = \"https://ca.example.net/directory\" }\n", acmeFirewall, "acme requires account_key"},
		{listenerACME, "firewall { strict_egress = true }\n", "firewall.acme_servers is empty"},
		{listenerFiles + "port = 8200\n", "", "client_listener has a port that api_port needs"},
		{listenerFiles + "port = 8221\n", "", "client_listener has a port that member_port needs"},
		{listenerFiles, "server {\n" + onlyProxies + "}\n", "would admit the clients that the API's listener turns away"},
		{listenerFiles, "tls { ca = \"file:/company.pem\" }\n", "ca is the same as tls.ca"},
		{listenerFiles, "operator {\nclients = [\"10.0.8.1\"]\nca = \"file:/company.pem\"\n}\n", "ca is the same as operator.ca"},
	} {
		if _, err := parseWithListener(c.inBlock, c.beside); !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func TestClientListenerTakesTheSettingsOfTheListenerWithItsPort(t *testing.T) {
	server := "server {\n" + onlyProxies + "listener \"tcp\" { address = \"0.0.0.0:8443\" }\n}\n"
	listeners := must.Get(parseWithListener(listenerFiles, server)).Listeners(8200)
	if len(listeners) != 2 || listeners[0].ForClients || !listeners[1].ForClients || listeners[1].Settings == nil {
		t.Errorf("got %+v", listeners)
	}
}

func TestAuthorityOfTheClientListenerIsAllowedAndVerifiedByItsCA(t *testing.T) {
	config := must.Get(parseWithListener(listenerACME, acmeFirewall))
	destinations := config.Destinations("")
	if len(destinations) != 1 || destinations[0].CAFrom != "file:/company.pem" {
		t.Errorf("got the destinations %+v", destinations)
	}
	if rules := config.EgressRules(""); len(rules) != 1 || rules[0].Port != 443 {
		t.Errorf("got the rules %+v", rules)
	}
}
