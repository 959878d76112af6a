package node_test

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// imageWith is an image with the default bounds, except for pairs of a parameter and its value.
func imageWith(server string, changes ...string) node.Image {
	parameters := map[string]string{
		"api_port": "8200", "cluster_port": "8201", "member_port": "8220", "tls_min_version": "tls12", "upload_timeout": "2h",
		"default_lease_ttl": "1h", "max_lease_ttl": "24h", "request_size_limit": "268435456", "request_time_limit": "1h",
		"request_json_limit": "5000000", "lockout_threshold_limit": "5", "lockout_time_minimum": "15m",
		settings.ProxyCertificates: "off", settings.Extra: "",
	}
	for i := 0; i < len(changes); i += 2 {
		parameters[changes[i]] = changes[i+1]
	}
	return node.ImageOf(server, parameters)
}

func withServer(content string) []byte { return []byte(top + "server {\n" + content + "\n}\n") }

func inListener(content string) string { return `listener "tcp" { ` + content + ` }` }

func inConsul(content string) string { return `service_registration "consul" { ` + content + ` }` }

// Each mistake gives one error, at its line, with a reason and a remedy.
func TestServerBlockRefusesWithLineReasonAndRemedy(t *testing.T) {
	line := strings.Count(top, "\n") + 2
	for content, want := range map[string][2]string{
		`raw_storage_endpoint = 1`:                                                {"raw_storage_endpoint is unsafe: it reads", "no parameter allows it"},
		`RAW_storage_endpoint = "True"`:                                           {"is unsafe", "remove it"},
		`experiments = ["a"]`:                                                     {"is unsafe", "remove it"},
		`log_level = "DEBUG"`:                                                     {"logs values that the audit log hashes", "vault monitor"},
		`ui = "maybe"`:                                                            {"ui has an invalid value", "true or false"},
		`ui = [true, false]`:                                                      {"ui has an invalid value", "true or false"},
		`ui { }`:                                                                  {"is a setting, not a block", "true or false"},
		`ui = true UI = false`:                                                    {"is set twice", "keep one"},
		`ui = yes`:                                                                {"text must be in quotes", "syntax"},
		`log_levl = "info"`:                                                       {"log_levl is unknown", `did you mean log_level? Otherwise, to allow it, bake the image with the parameter extra_server_settings = "log_levl"`},
		`max_request_size = 5`:                                                    {"is unknown", "did you mean listener.tcp.max_request_size?"},
		`new "kind" { key = "hunter2" }`:                                          {"new.kind.key is unknown", `extra_server_settings = "new.kind.key"`},
		`"a = 1\nraw_storage_endpoint" = true`:                                    {"invalid name", "letters"},
		`"listener.tcp.address" = ":1"`:                                           {"invalid name", "letters"},
		`disable_standby_reads = true`:                                            {"is a setting of OpenBao only", "extra_server_settings"},
		`max_lease_ttl = "3650d"`:                                                 {"is 87600h, and the image allows at most 24h", `max_lease_ttl = "87600h"`},
		`max_lease_ttl = 0`:                                                       {"is 768h", `max_lease_ttl = "768h"`},
		`max_lease_ttl = "99999999999d"`:                                          {"invalid value", "a duration"},
		`max_lease_ttl = "30m"`:                                                   {"default_lease_ttl is 1h, which is more than max_lease_ttl", "set both"},
		`api_addr = "https://other:8200"`:                                         {"is set by the node", "top level of node.hcl"},
		`disable_mlock = false`:                                                   {"is set by the node", "memory_lock"},
		`plugin_directory = "/etc/plugins"`:                                       {"is set by the node", "plugin block"},
		`hsm "pkcs11" { pin = "hunter2" }`:                                        {"seal is set by the node", "top level of node.hcl"},
		`backend "consul" { token = "hunter2" }`:                                  {"storage.consul is set by the node", "imagebuild help move-storage"},
		`storage "raft" { retry_join { leader_api_addr = "x" } }`:                 {"retry_join is set by the node", "join block"},
		`storage "raft" { autopilot_reconcile_interval = "1s" }`:                  {"more than autopilot_reconcile_interval", "set both"},
		`storage "raft" { } storage "raft" { }`:                                   {"is there twice", "keep one"},
		`listener { address = ":8300" }`:                                          {"needs a label", `listener "tcp"`},
		`listener "unix" { address = "/a" }`:                                      {"bypasses the firewall", "remove it"},
		`user_lockout "all" { lockout_threshold = 25 }`:                           {"at most 5", `lockout_threshold_limit = "25"`},
		`user_lockout "ldap" { lockout_duration = 600 }`:                          {"at least 15m", `lockout_time_minimum = "10m"`},
		`user_lockout "ldap" { disable_lockout = "true" }`:                        {"is unsafe", "auth tune"},
		`user_lockout "oidc" { lockout_threshold = 1 }`:                           {"without lockout", "userpass"},
		`telemetry { circonus_api_token = "hunter2" }`:                            {"is unsafe", "StatsD"},
		inListener(`tls_disable = 1`):                                             {"plaintext", "remove it"},
		inListener(`tls_cert_file = "/etc/a.pem"`):                                {"is set by the node", "tls block"},
		inListener(`address = "10.1.2.3:8200"`):                                   {"is one address", "0.0.0.0:8200"},
		inListener(`address = "vault.example:8300"`):                              {"invalid value", "IP address"},
		inListener(``) + inListener(`address = ":8200"`):                          {"has the port 8200", "merge"},
		inListener(`tls_min_version = "tls11"`):                                   {"weaknesses", "tls12"},
		inListener(`tls_min_version = "tls13" tls_max_version = "tls12"`):         {"more than tls_max_version", "set both"},
		inListener(`tls_cipher_suites = "TLS_RSA_WITH_AES_128_GCM_SHA256"`):       {"forward secrecy", "remove this suite"},
		inListener(`tls_require_and_verify_client_cert = true`):                   {"needs tls_client_ca_file", "every public CA"},
		inListener(`tls_client_ca_file = "/etc/ca.pem"`):                          {"is not a reference", "remove it; the server ignores"},
		inListener(`max_request_size = -1`):                                       {"turn a limit off", "at least 1"},
		inListener(`max_request_size = 1073741824`):                               {"at most 268435456", `request_size_limit = "1073741824"`},
		inListener(`max_request_duration = "1h30m"`):                              {"at most 1h", `request_time_limit = "90m"`},
		inListener(`proxy_protocol_behavior = "use_always"`):                      {"every client can choose", "allow_authorized"},
		inListener(`proxy_protocol_behavior = "allow_authorized"`):                {"needs proxy_protocol_authorized_addrs", "proxies"},
		inListener(`x_forwarded_for_authorized_addrs = "0.0.0.0/1, 128.0.0.0/1"`): {"any client", "proxies"},
		inListener(`x_forwarded_for_authorized_addrs = ["::/0"]`):                 {"any client", "proxies"},
		inListener(`x_forwarded_for_client_cert_header = "X-Cert"`):               {"claim any", `proxy_client_certificates = "on"`},
		inListener(`redact_version = true`):                                       {"joins and rollouts", "further listener"},
		inListener(`telemetry { unauthenticated_metrics_access = true }`):         {"is unsafe", "agent's port"},
		inListener(`custom_response_headers { "600" = { A = ["b"] } }`):           {"invalid name", `"4xx"`},
		inListener(`custom_response_headers { default = { A = ["b\r\nC: d"] } }`): {"invalid value", "a list"},
		inListener(`custom_response_headers { "2xx" = { "strict-transport-security" = "max-age=0" } }`):        {"less than a year", "31536000"},
		inConsul(`address = "https://consul.example" token = "hunter2"`):                                       {"is not a reference", "rotate it"},
		inConsul(`address = "consul.example:8500" token = "credential:strongroom.tls.key"`):                    {"plaintext", "https"},
		inListener(`custom_response_headers { default = { A = ["hvs.CAESIhunter2ABCDEFGHIJKLMNOPQRSTUV"] } }`): {"contains a secret", "rotate it"},
		inConsul(`tls_skip_verify = true`): {"is unsafe", "tls_ca_file"},

		`listener "public" { type = "tcp" tls_disable = true }`:        {"plaintext", "no parameter allows it"},
		`listener "tcp" { type = "unix" }`:                             {"bypasses the firewall", "remove it"},
		`listener "public" { address = ":8300" }`:                      {"unknown type", `listener "tcp"`},
		`user_lockout "mine" { type = "ldap" lockout_threshold = 25 }`: {"at most 5", "lockout_threshold_limit"},

		inListener(`tls_max_version = "tls12" tls_cipher_suites = "TLS_AES_256_GCM_SHA384"`):       {"no client could connect", "TLS_ECDHE_"},
		inListener(`tls_client_ca_file = "/etc/ca.pem" tls_require_and_verify_client_cert = true`): {"is not a reference", "credential:NAME"},
	} {
		_, err := node.Parse("node.hcl", withServer(content), imageWith("vault"))
		errs, _ := errors.AsType[node.ConfigErrors](err)
		if len(errs) != 1 || errs[0].Line != line || !strings.Contains(errs[0].Problem, want[0]) ||
			!strings.Contains(errs[0].Hint, want[1]) || strings.Contains(hints.Render(err), "hunter2") {
			t.Errorf("%s:\ngot %v\nwant line %d: %q", content, err, line, want)
		}
	}
}

func TestParametersOfTheBakeMoveTheBounds(t *testing.T) {
	for content, c := range map[string]struct {
		parameters []string
		refusal    string
	}{
		`default_lease_ttl = "768h" max_lease_ttl = "3650d"`:           {[]string{"default_lease_ttl", "768h", "max_lease_ttl", "87600h"}, ""},
		`new_limit = 3 new "kind" { key = ["a"] }`:                     {[]string{settings.Extra, "new_limit new.kind.key"}, ""},
		`raw_storage_endpoint = true`:                                  {[]string{settings.Extra, "raw_storage_endpoint"}, "is unsafe"},
		`disable_mlock = false`:                                        {[]string{"memory_lock", "on"}, ""},
		inListener(`tls_max_version = "tls12"`):                        {[]string{"tls_min_version", "tls13"}, "at least tls13"},
		inListener(`x_forwarded_for_authorized_addrs = "10.4.1.0/24"`): {[]string{settings.ProxyNetworks, "10.4.0.0/16"}, ""},
		inListener(`x_forwarded_for_authorized_addrs = "10.0.0.0/8"`):  {[]string{settings.ProxyNetworks, "10.0.0.0/16"}, "proxy_networks"},
	} {
		_, err := node.Parse("node.hcl", withServer(content), imageWith("vault", c.parameters...))
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(hints.Render(err), c.refusal) {
			t.Errorf("%s: got %v, want %q", content, err, c.refusal)
		}
	}
}

func settingsOf(t *testing.T, content string) map[string]string {
	t.Helper()
	c, err := node.Parse("node.hcl", withServer(content), imageWith("vault"))
	if err != nil {
		t.Fatalf("%s: %v", content, err)
	}
	all := map[string]string{}
	c.Server.Top().Walk(func(_ *settings.Block, v *settings.Value) { all[v.Name] = v.Text() })
	return all
}

func TestServerBlockReadsEverySpellingOfTheServer(t *testing.T) {
	want := map[string]string{"ui": "true", "max_lease_ttl": "24h", "listener.tcp.x_forwarded_for_authorized_addrs": "10.4.0.1,10.5.0.0/24"}
	const proxies = `x_forwarded_for_authorized_addrs = "10.4.0.1, 10.5.0.9/24"`
	for _, content := range []string{
		`ui = true max_lease_ttl = "24h" ` + inListener(proxies),
		`"ui" = "1", "Max_Lease_TTL" = 86400, listener tcp { ` + proxies + ` }`,
		"ui = \"True\" // }\n/* { */ max_lease_ttl = \"1d\"\r\nlistener = [{ type = \"tcp\"\n" + proxies + " }]",
		`ui = 1 max_lease_ttl = "24h" listener { tcp { x_forwarded_for_authorized_addrs = ["10.4.0.1/32", "10.5.0.0/24",] } }`,
		`{"ui": true, "max_lease_ttl": "24h", "listener": {"tcp": {"x_forwarded_for_authorized_addrs": "10.4.0.1,10.5.0.0/24"}}}`,
		"ui\u00a0= true max_lease_ttl = <<E\n24h\nE\n" + inListener(proxies),
	} {
		if got := settingsOf(t, content); !maps.Equal(got, want) {
			t.Errorf("%s: got %v", content, got)
		}
	}
}

func TestLinesThatRepeatWhatTheNodeDoesAreNotPassedOn(t *testing.T) {
	got := settingsOf(t, `disable_mlock = true raw_storage_endpoint = "false" plugin_directory = "" experiments = []
storage "raft" { path = "/var/lib/vault/" }`+
		inListener(`tls_disable = 0 cluster_address = "0.0.0.0:8201" tls_key_file = "/run/vault/tls/tls.key" tls_cipher_suites = ""`))
	if len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestOwnKeysAndTheServerBlockMustAgree(t *testing.T) {
	for _, c := range []struct{ own, same, other string }{
		{`raft { performance_multiplier = 3 }`, `storage "raft" { performance_multiplier = "3" }`, `storage "raft" { performance_multiplier = 1 }`},
		{`raft { standby_reads = true }`, `disable_standby_reads = false`, `disable_standby_reads = true`},
		{`telemetry { metrics_prefix = "a" }`, `telemetry { metrics_prefix = "a" }`, `telemetry { metrics_prefix = "b" }`},
	} {
		both, err := node.Parse("node.hcl", append(withServer(c.same), c.own...), imageWith("openbao"))
		alone, aloneErr := node.Parse("node.hcl", withServer(c.same), imageWith("openbao"))
		if err != nil || aloneErr != nil || both.Raft != alone.Raft {
			t.Errorf("%s: %v, %v", c.same, err, aloneErr)
		}
		_, err = node.Parse("node.hcl", append(withServer(c.other), c.own...), imageWith("openbao"))
		if err == nil || !strings.Contains(hints.Render(err), "contradicts") {
			t.Errorf("%s: %v", c.other, err)
		}
	}
}

func TestMistakesAroundTheServerBlockKeepTheirLines(t *testing.T) {
	line := strings.Count(top, "\n") + 1
	for text, want := range map[string]string{
		"ui = true":                     fmt.Sprintf(":%d: unknown key \"ui\"\n", line),
		inListener(""):                  "belongs in the block server",
		"server {}\nserver {}":          fmt.Sprintf(":%d: duplicate server block", line+1),
		`server "a" { ui = true }`:      "has no label",
		"server {\nui = true\n":         "unclosed",
		"server {\n\"é\" = 1\n}\nx = 1": fmt.Sprintf(":%d: unknown key \"x\"", line+3),
	} {
		if _, err := node.Parse("node.hcl", []byte(top+text), image); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestListenersBeginWithThatOfTheAPI(t *testing.T) {
	c, err := node.Parse("node.hcl", withServer(inListener(`address = ":8300" proxy_protocol_behavior = "deny_unauthorized"
proxy_protocol_authorized_addrs = "10.4.0.1"`)+inListener(`tls_require_and_verify_client_cert = "1"
tls_client_ca_file = "file:///etc/ca.pem"`)), imageWith("vault"))
	if err != nil {
		t.Fatal(err)
	}
	got := c.Server.Listeners(8200)
	for i := range got {
		got[i].Settings = nil
	}
	want := []node.Listener{
		{Address: netip.MustParseAddrPort("[::]:8200"), RequiresClientCert: true, ClientCA: "file:/etc/ca.pem"},
		{Address: netip.MustParseAddrPort("[::]:8300"), ProxyBehavior: "deny_unauthorized", Proxies: node.Networks{"10.4.0.1/32"}},
	}
	if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })); diff != "" {
		t.Error(diff)
	}
}

// The usual file is taken to have one listener with ten settings, and forty networks.
func BenchmarkParseWithServerBlock(b *testing.B) {
	benchtest.Growth(b, "read node.hcl with %d listeners and forty networks for each", 1, func(b *testing.B, size int) func() {
		var listeners, networks strings.Builder
		for i := range size {
			fmt.Fprintf(&listeners, `listener "tcp" {
  address = "0.0.0.0:%d"
  max_request_size = 67108864
  max_request_duration = "5m"
  http_idle_timeout = "10m"
  tls_min_version = "tls12"
  tls_cipher_suites = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
  tls_require_and_verify_client_cert = true
  tls_client_ca_file = "credential:strongroom.tls.ca"
  x_forwarded_for_authorized_addrs = "10.4.0.0/24,10.4.1.0/24"
  custom_response_headers { "default" = { "X-Frame-Options" = ["DENY"] } }
}
`, 10000+10*i)
			for j := range 40 {
				fmt.Fprintf(&networks, "\"10.%d.%d.0/24\",\n", i, j)
			}
		}
		src := []byte(strings.Replace(good, `"192.0.2.7"`, networks.String(), 1) + "server {\n" + listeners.String() + "}\n")
		image := imageWith("vault")
		return func() {
			if _, err := node.Parse("node.hcl", src, image); err != nil {
				b.Fatal(err)
			}
		}
	})
}
