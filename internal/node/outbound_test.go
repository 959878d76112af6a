package node_test

import (
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

func parseOutbound(blocks string) (*node.Config, error) {
	const start = "cluster { name = \"test\" }\napi_addr = \"https://10.0.0.1:8200\"\n" +
		"cluster_addr = \"https://10.0.0.1:8201\"\n"
	return node.Parse("node.hcl", []byte(start+blocks+"\n"), node.ImageOf("vault", nil))
}

const connectingBlocks = `
seal "awskms" {
  region     = "eu-central-1"
  kms_key_id = "alias/vault"
}
telemetry {
  otlp_endpoint  = "https://otel.corp.example:4318"
  statsd_address = "10.9.0.1:8125"
}
join {
  leader { address = "https://vault-1.example.net:8200" }
}
`

func TestEgressRulesIncludeWhatNodeHCLImplies(t *testing.T) {
	for _, c := range []struct{ name, firewall, proxy, want string }{
		{"earlier syntax", `egress = ["10.0.0.0/8"]`, "", "[]"},
		{"names and ports", `egress = ["DB.example.net.:5432", "10.3.0.0/16", "[2001:db8::7]:636"]`, "",
			"[db.example.net:5432 [2001:db8::7/128]:636 otel.corp.example:4318 10.9.0.1/32:8125 kms.eu-central-1.amazonaws.com:443]"},
		{"no rule", "strict_egress = true", "", "[otel.corp.example:4318 10.9.0.1/32:8125 kms.eu-central-1.amazonaws.com:443]"},
		{"proxy", "", "proxy {\nurl = \"http://proxy.example.net:3128\"\nno_proxy = [\"*.corp.example\"]\n}",
			"[otel.corp.example:4318 10.9.0.1/32:8125 proxy.example.net:3128]"},
	} {
		config, err := parseOutbound(connectingBlocks + "firewall {\ncluster_peers = [\"10.0.0.0/24\"]\n" + c.firewall + "\n}\n" + c.proxy)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		config.Firewall.Egress.Prefixes() // panics if a rule with a port is left
		if got := fmt.Sprint(config.EgressRules("")); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestMembersLoopbackAndMetadataBypassTheProxy(t *testing.T) {
	config, err := parseOutbound(connectingBlocks + `firewall { cluster_peers = ["10.0.0.0/24"] }` + "\n" + `proxy { url = "http://p" }`)
	if err != nil {
		t.Fatal(err)
	}
	settings := config.ProxySettings([]netip.Prefix{netip.MustParsePrefix("fd00:ec2::254/128")})
	for host, want := range map[string]bool{
		"10.0.0.77:8200": false, "vault-1.example.net:8200": false, "127.0.0.1:8200": false, "169.254.169.254": false,
		"[fd00:ec2::254]": false, "10.0.1.1": true, "kms.example.net": true,
	} {
		if got := settings.For(&url.URL{Scheme: "http", Host: host}) != nil; got != want {
			t.Errorf("%s: through the proxy is %v", host, got)
		}
	}
}

func TestOutboundMistakesAreExplained(t *testing.T) {
	for block, want := range map[string]string{
		`firewall { egress = ["db.example.net"] }`:                        "has no port",
		`firewall { egress = ["db.example.net:0"] }`:                      "invalid port",
		`firewall { egress = ["db.example.net:80-90"] }`:                  "invalid port",
		`firewall { egress = ["https://db.example.net"] }`:                "is a URL",
		`firewall { egress = ["10.0.0.300:443"] }`:                        "not a valid address",
		`firewall { egress = ["*:443"] }`:                                 "not a valid address",
		`firewall { egress = ["10.0.0.1/8:443"] }`:                        "host bits",
		`proxy { url = "http://me:opensesame@p:3128" }`:                   "contains a user name or a password",
		`proxy { url = "socks5://p:1080" }`:                               "must be an http URL",
		`proxy { url = "http://p:99999" }`:                                "invalid host or port",
		"proxy {\nurl = \"http://p\"\nno_proxy = [\"a,b\"]\n}":            "invalid exception",
		"proxy {\nurl = \"http://p\"\ncredentials = \"me:opensesame\"\n}": "credentials",
	} {
		_, err := parseOutbound(block)
		if err == nil || !strings.Contains(hints.Render(err), want) || strings.Contains(hints.Render(err), "opensesame") {
			t.Errorf("%s: got %v, want %q", block, err, want)
		}
	}
}

func FuzzEgressRule(f *testing.F) {
	for _, seed := range []string{"db.example.net:5432", "*.example.net:443", "[2001:db8::/32]:53", "::/0", "10.4.0.7:636"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parse := func(text string) (*node.Config, error) {
			return parseOutbound("firewall { egress = [" + strconv.Quote(text) + "] }")
		}
		config, err := parse(text)
		if err != nil {
			return
		}
		config.Firewall.Egress.Prefixes()
		for _, rule := range config.Firewall.Rules {
			if again, err := parse(rule.String()); err != nil || again.Firewall.Rules[0] != rule {
				t.Errorf("%q becomes %s, which does not mean the same: %v", text, rule, err)
			}
		}
	})
}
