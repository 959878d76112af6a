package node_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// top is what every file has; a test adds blocks from line 8 on.
const top = `cluster { name = "prod-eu1" }
api_addr     = "https://vault-1.example.net:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
firewall {
  cluster_peers = ["10.1.2.0/24"]
  egress        = ["10.3.0.0/16"]
}
`

func TestBlocks(t *testing.T) {
	bcrypt := "$2y$10$" + strings.Repeat("a", 53)
	bao := node.Image{Server: "openbao", ClusterPort: 8201}
	cases := map[string]struct {
		image node.Image
		src   string
		want  func(*node.Config)
	}{
		"memory lock": {src: `memory_lock = "off"`, want: func(c *node.Config) { c.MemoryLock = "off" }},
		"raft, empty": {src: "raft {\n}"},
		"raft, bao":   {image: bao, src: "raft {\n  standby_reads = true\n}", want: func(c *node.Config) { c.Raft.StandbyReads = true }},
		"raft":        {src: "raft {\n  performance_multiplier = \"5\"\n}", want: func(c *node.Config) { c.Raft.PerformanceMultiplier = 5 }},
		"recovery": {src: "recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = [\"node\", \"https://10.3.0.9/keys/\"]\n}", want: func(c *node.Config) {
			c.Recovery = &node.Recovery{Recipients: []string{"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"}, DeliverTo: []string{"node", "https://10.3.0.9/keys/"}}
		}},
		"join": {src: `join {
  leader { address = "https://vault-1.example.net:8200" }
  leader {
    address     = "https://10.1.2.7:8200"
    server_name = "vault-2.example.net"
    ca          = "file:///etc/strongroom/ca.pem"
  }
  auto_join   = "provider=aws tag_key=strongroom tag_value=prod"
  srv         = "_vault._tcp.example.net"
  scheme      = "https"
  port        = "18200"
  server_name = "vault.example.net"
}`, want: func(c *node.Config) {
			c.Join = node.Join{
				Leaders: []node.Leader{
					{Address: "https://vault-1.example.net:8200"},
					{Address: "https://10.1.2.7:8200", ServerName: "vault-2.example.net", CAFrom: "file:/etc/strongroom/ca.pem"},
				},
				AutoJoin: "provider=aws tag_key=strongroom tag_value=prod", SRV: "_vault._tcp.example.net",
				Scheme: "https", Port: 18200, ServerName: "vault.example.net",
			}
		}},
		"join by address alone": {src: `join { srv = "_vault._tcp.example.net" }`, want: func(c *node.Config) {
			c.Join = node.Join{SRV: "_vault._tcp.example.net", Scheme: "https", Port: 8200}
		}},
		"transit": {src: `seal "transit" {
  address         = "https://10.3.0.9:8200"
  key_name        = "unseal"
  token           = "credential:strongroom.seal.token"
  ca              = "https://ca.example.net/root.pem"
  server_name     = "transit.example.net"
  disable_renewal = true
}`, want: func(c *node.Config) {
			c.Seal = node.Seal{
				Type: "transit",
				Options: map[string]string{"address": "https://10.3.0.9:8200", "key_name": "unseal", "mount_path": "transit/",
					"disable_renewal": "true", "tls_server_name": "transit.example.net"},
				Files: []reference.SealFile{
					{Option: "tls_ca_cert", Reference: "https://ca.example.net/root.pem", Content: reference.ContentCertificates},
					{Option: "token", Reference: "credential:strongroom.seal.token", Indirect: true},
				},
			}
		}},
		"awskms": {src: `seal "awskms" {
  kms_key_id = "alias/unseal"
  region     = "eu-central-1"
}`, want: func(c *node.Config) {
			c.Seal = node.Seal{Type: "awskms", Options: map[string]string{"kms_key_id": "alias/unseal", "region": "eu-central-1"}}
		}},
		"gcpckms": {src: `seal "gcpckms" {
  project     = "p"
  region      = "global"
  key_ring    = "r"
  crypto_key  = "k"
  credentials = "credential:strongroom.seal.credentials"
}`, want: func(c *node.Config) {
			c.Seal = node.Seal{Type: "gcpckms", Options: map[string]string{"project": "p", "region": "global", "key_ring": "r", "crypto_key": "k"},
				Files: []reference.SealFile{{Option: "credentials", Reference: "credential:strongroom.seal.credentials", Content: reference.ContentJSON}}}
		}},
		"static on OpenBao": {image: bao, src: `seal "static" {
  current_key_id = "2026-1"
  current_key    = "credential:strongroom.seal.key"
}`, want: func(c *node.Config) {
			c.Seal = node.Seal{Type: "static", Options: map[string]string{"current_key_id": "2026-1"},
				Files: []reference.SealFile{{Option: "current_key", Reference: "credential:strongroom.seal.key", Indirect: true, Content: reference.ContentKey}}}
		}},
		"tls": {src: `tls {
  cert = "https://pki.example.net/node.pem?x=1"
  key  = "file:/etc/strongroom/node.key"
}`, want: func(c *node.Config) {
			c.TLS.Cert, c.TLS.Key = "https://pki.example.net/node.pem?x=1", "file:/etc/strongroom/node.key"
		}},
		"tls from secret stores": {src: `tls {
  cert = "arn:aws-us-gov:secretsmanager:us-gov-west-1:123456789012:secret:vault/tls.crt-AbCdEf"
  key  = "projects/example.com:vault/secrets/tls_key/versions/7"
  ca   = "https://nodes.vault.azure.cn/secrets/ca/0123456789abcdef0123456789abcdef"
}`, want: func(c *node.Config) {
			c.TLS = node.TLS{
				Cert: "arn:aws-us-gov:secretsmanager:us-gov-west-1:123456789012:secret:vault/tls.crt-AbCdEf",
				Key:  "projects/example.com:vault/secrets/tls_key/versions/7",
				CA:   "https://nodes.vault.azure.cn/secrets/ca/0123456789abcdef0123456789abcdef",
			}
		}},
		"issuer": {src: `tls {
  ca = "https://pki.example.net/ca.pem"
  issuer "vault" {
    address = "https://10.3.0.9:8200"
    role    = "node"
    auth "aws" { role = "nodes" }
  }
}`, want: func(c *node.Config) {
			c.TLS = node.TLS{
				Cert: "https://10.3.0.9:8200/v1/pki/sign/node", Key: "https://10.3.0.9:8200/v1/pki/sign/node", CA: "https://pki.example.net/ca.pem",
				Issuer: &node.Issuer{Type: "vault", Vault: &node.VaultIssuer{Address: "https://10.3.0.9:8200", Mount: "pki", Role: "node",
					Auth: node.IssuerAuth{Method: "aws", Options: map[string]string{"role": "nodes", "mount": "aws", "region": "us-east-1"}}}},
			}
		}},
		"issuer, all keys": {src: `tls {
  issuer "vault" {
    address   = "https://pki.example.net:8200"
    mount     = "pki/nodes/"
    role      = "node"
    namespace = "infra/"
    ttl       = "720h"
    names     = ["vault.example.net", "192.0.2.1"]
    auth "azure" {
      role      = "nodes"
      mount     = "machines"
      client_id = "1"
    }
  }
}`, want: func(c *node.Config) {
			c.TLS = node.TLS{
				Cert: "https://pki.example.net:8200/v1/pki/nodes/sign/node", Key: "https://pki.example.net:8200/v1/pki/nodes/sign/node", CA: node.DefaultCA,
				Issuer: &node.Issuer{Type: "vault", Names: []string{"vault.example.net", "192.0.2.1"}, Vault: &node.VaultIssuer{
					Address: "https://pki.example.net:8200", Mount: "pki/nodes", Role: "node", Namespace: "infra", TTL: 720 * time.Hour,
					Auth: node.IssuerAuth{Method: "azure", Options: map[string]string{"role": "nodes", "mount": "machines", "resource": "https://management.azure.com/", "client_id": "1"}}}},
			}
		}},
		"auth": {src: `auth "cert" { mount = "auth/nodes" }`, want: func(c *node.Config) {
			c.Auth = &node.Auth{Method: "cert", Mount: "auth/nodes", Role: "strongroom-node"}
		}},
		"telemetry": {src: `telemetry {
  statsd_address   = "10.3.0.5:8125"
  dogstatsd_addr   = "statsd.example.net:8125"
  dogstatsd_tags   = ["env:prod"]
  metrics_prefix   = "strongroom"
  disable_hostname = false
  basic_auth       = { prometheus = "` + bcrypt + `", "second" = "credential:strongroom.metrics.bcrypt", third = "third:` + bcrypt + `" }
  client_ca        = "credential:strongroom.metrics.ca"
  otlp_endpoint    = "https://collector.example.net:4318/"
  otlp_ca          = "file:/var/lib/hostcheck/otlp.pem"
}`, want: func(c *node.Config) {
			c.Telemetry = node.Telemetry{StatsDAddress: "10.3.0.5:8125", DogStatsDAddr: "statsd.example.net:8125", DogStatsDTags: []string{"env:prod"},
				MetricsPrefix: "strongroom", BasicAuth: map[string]string{"prometheus": bcrypt, "second": "credential:strongroom.metrics.bcrypt", "third": bcrypt}, ClientCAFrom: "credential:strongroom.metrics.ca",
				OTLPEndpoint: "https://collector.example.net:4318", OTLPCAFrom: "file:/var/lib/hostcheck/otlp.pem"}
		}},
		"audit": {src: `audit "file" { format = "json" }
audit "syslog" {}
audit "socket" { address = "10.3.0.6:601" }`, want: func(c *node.Config) {
			c.Audit = []node.AuditDevice{{Type: "file", Options: map[string]string{"format": "json"}}, {Type: "syslog"},
				{Type: "socket", Options: map[string]string{"address": "10.3.0.6:601", "socket_type": "tcp"}}}
		}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if c.image == (node.Image{}) {
				c.image = image
			}
			want, err := node.Parse("node.hcl", []byte(top), c.image)
			if err != nil {
				t.Fatal(err)
			}
			if c.want != nil {
				c.want(want)
				want.Identity.Seal = want.Seal.Type
			}
			got, err := node.Parse("node.hcl", []byte(top+c.src), c.image)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("config (-want +got):\n%s", diff)
			}
		})
	}
}

// Each case has one block; errors are compared by line and by a part of the text.
func TestBlockErrors(t *testing.T) {
	cases := map[string]struct {
		src  string
		want map[int]string // line → text
	}{
		"recovery, the private key":    {"recovery {\n  recipients = [\"AGE-SECRET-KEY-1PLANTED\"]\n  deliver_to = [\"node\"]\n}", map[int]string{9: "invalid age public key"}},
		"recovery, no key":             {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3g\"]\n  deliver_to = [\"node\"]\n}", map[int]string{9: "invalid age public key"}},
		"recovery, for nobody":         {"recovery {\n  recipients = []\n  deliver_to = [\"node\"]\n}", map[int]string{9: "recipients is empty"}},
		"recovery, twice":              {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\", \"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = [\"node\"]\n}", map[int]string{9: "recipients: entry 2 is a duplicate"}},
		"recovery, nowhere":            {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = []\n}", map[int]string{10: "deliver_to is empty"}},
		"recovery, in the clear":       {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = [\"http://a/b/\"]\n}", map[int]string{10: "deliver_to: an entry is neither \"node\" nor the https URL of a directory"}},
		"recovery, to a file":          {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = [\"https://a/b\"]\n}", map[int]string{10: "deliver_to: an entry is neither \"node\" nor the https URL of a directory"}},
		"recovery, with a query":       {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = [\"https://a/b/?token=PLANTED\"]\n}", map[int]string{10: "deliver_to: an entry is neither \"node\" nor the https URL of a directory"}},
		"recovery, not allowed":        {"recovery {\n  recipients = [\"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr\"]\n  deliver_to = [\"https://10.4.0.1/b/\"]\n}", map[int]string{10: "not in firewall.egress"}},
		"logs, not allowed":            {"logs {\n  receiver = \"https://logs.example.net:19532\"\n}", map[int]string{8: "firewall.log_receivers is empty"}},
		"logs, nowhere":                {"logs {\n}", map[int]string{8: "receiver"}},
		"logs, in the clear":           {"logs {\n  receiver = \"http://logs.example.net:19532\"\n}", map[int]string{9: "receiver must be an https URL with a port and without a path", 8: "firewall.log_receivers is empty"}},
		"logs, without a port":         {"logs {\n  receiver = \"https://logs.example.net\"\n}", map[int]string{9: "receiver must be an https URL with a port and without a path", 8: "firewall.log_receivers is empty"}},
		"logs, with a path":            {"logs {\n  receiver = \"https://logs.example.net:19532/upload\"\n}", map[int]string{9: "receiver must be an https URL with a port and without a path", 8: "firewall.log_receivers is empty"}},
		"raft out of range":            {"raft {\n  performance_multiplier = \"11\"\n}", map[int]string{9: "not a number from 1 to 10"}},
		"raft with OpenBao's key":      {"raft {\n  standby_reads = true\n}", map[int]string{9: "standby_reads is for OpenBao"}},
		"license, add-ons alone":       {"license {\n  key = \"file:/etc/vault.hclic\"\n  add_ons = \"kmip\"\n}", map[int]string{10: "add_ons without edition"}},
		"license itself":               {"license {\n  key = \"02MV4UU43BK5HGYPLANTED\"\n}", map[int]string{9: "key is not a reference"}},
		"raft with another key":        {"raft {\n  trailing_logs = \"5\"\n}", map[int]string{9: "unknown key"}},
		"memory lock of another image": {`memory_lock = "on"`, map[int]string{8: "memory_lock is \"on\", but the image was baked with \"off\""}},
		"a collector in the clear":     {`telemetry { otlp_endpoint = "http://10.3.0.5:4318" }`, map[int]string{8: "otlp_endpoint must be an https URL without a path"}},
		"a collector with a path":      {`telemetry { otlp_endpoint = "https://collector.example.net/v1/metrics" }`, map[int]string{8: "otlp_endpoint must be an https URL without a path"}},
		"a collector that is cut off":  {`telemetry { otlp_endpoint = "https://192.0.2.5:4318" }`, map[int]string{8: "not in firewall.egress"}},
		"on drift":                     {`on_drift = "restart"`, map[int]string{8: `use "report" or "stop"`}},
		"memory lock":                  {`memory_lock = "maybe"`, map[int]string{8: "memory_lock: invalid value \"maybe\""}},
		"join without a member":        {"join {\n}", map[int]string{8: "join: no members configured"}},
		"leader without an address":    {"join {\n  leader {\n  }\n}", map[int]string{9: "address"}},
		"leader in the clear":          {"join {\n  leader { address = \"http://a:8200\" }\n}", map[int]string{9: "not https"}},
		"second leader is wrong":       {"join {\n  leader { address = \"https://a:8200\" }\n  leader {\n    address = \"https://a\"\n  }\n}", map[int]string{11: "missing port"}},
		"leader that is shut out":      {"join {\n  leader { address = \"https://10.9.9.9:8200\" }\n}", map[int]string{9: "not in firewall.cluster_peers"}},
		"unknown key of a leader":      {"join {\n  leader {\n    address = \"https://a:8200\"\n    adress = \"x\"\n  }\n}", map[int]string{11: `unknown key "adress"`}},
		"auto_join without a provider": {"join {\n  auto_join = \"tag_key=x\"\n}", map[int]string{9: "auto_join: missing provider"}},
		"auto_join without a tag":      {"join {\n  auto_join = \"provider=aws tag_key=x\"\n}", map[int]string{9: "requires tag_value"}},
		"auto_join of another cloud":   {"join {\n  srv = \"a.b\"\n  auto_join = \"provider=mdns service=_vault\"\n}", map[int]string{10: "unsupported provider \"mdns\""}},
		"auto_join with a key":         {"join {\n  auto_join = \"provider=aws secret_access_key=PLANTED\"\n}", map[int]string{9: "secrets are not allowed: secret_access_key"}},
		"srv":                          {"join {\n  srv = \"vault\"\n}", map[int]string{9: "srv: invalid DNS name \"vault\""}},
		"scheme":                       {"join {\n  srv = \"a.b\"\n  scheme = \"http\"\n}", map[int]string{10: "scheme has an unsupported value"}},
		"port":                         {"join {\n  srv = \"a.b\"\n  port = \"x\"\n}", map[int]string{10: "port: \"x\" is not a number from 1 to 65535"}},
		"server name":                  {"join {\n  srv = \"a.b\"\n  server_name = \"a b\"\n}", map[int]string{10: "server_name: invalid host name \"a b\""}},
		"static on Vault":              {`seal "static" {}`, map[int]string{8: `unsupported seal "static"`}},
		"transit, nothing given":       {`seal "transit" {}`, map[int]string{8: "missing key address"}},
		"transit, unknown key":         {"seal \"transit\" {\n  address = \"https://a:1\"\n  key_name = \"k\"\n  token = \"credential:strongroom.seal.token\"\n  tls_skip_verify = true\n}", map[int]string{12: `unknown key "tls_skip_verify" of seal transit`}},
		"transit, token in the file":   {"seal \"transit\" {\n  address = \"https://a:1\"\n  key_name = \"k\"\n  token = \"hvs.PLANTED\"\n}", map[int]string{11: "token is not a reference to a credential, file or URL"}},
		"transit, shut out":            {"seal \"transit\" {\n  address = \"https://10.4.0.1:1\"\n  key_name = \"k\"\n  token = \"credential:strongroom.seal.token\"\n}", map[int]string{9: "not in firewall.egress"}},
		"transit, in the clear":        {"seal \"transit\" {\n  address = \"http://a:1\"\n  key_name = \"k\"\n  token = \"credential:strongroom.seal.token\"\n}", map[int]string{9: "not https"}},
		"transit, half a client":       {"seal \"transit\" {\n  address = \"https://a:1\"\n  key_name = \"k\"\n  token = \"credential:strongroom.seal.token\"\n  client_key = \"credential:strongroom.seal.client.key\"\n}", map[int]string{12: "client_key without client_cert"}},
		"transit, not a boolean":       {"seal \"transit\" {\n  address = \"https://a:1\"\n  key_name = \"k\"\n  token = \"credential:strongroom.seal.token\"\n  disable_renewal = \"maybe\"\n}", map[int]string{12: "disable_renewal must be true or false"}},
		"transit, an expression":       {"seal \"transit\" {\n  address = \"https://a:1\"\n  key_name = \"${x}\"\n  token = \"credential:strongroom.seal.token\"\n}", map[int]string{10: "key_name must be a string"}},
		"transit, a block":             {"seal \"transit\" {\n  address = \"https://a:1\"\n  key_name = \"k\"\n  token = \"credential:strongroom.seal.token\"\n  tls {}\n}", map[int]string{12: `unknown block "tls" in seal transit`}},
		"an option that is read":       {"seal \"awskms\" {\n  kms_key_id = \"file:///etc/x\"\n  region = \"r\"\n}", map[int]string{9: "kms_key_id must not be a URL"}},
		"an option that is empty":      {"seal \"awskms\" {\n  kms_key_id = \"\"\n  region = \"r\"\n}", map[int]string{9: "kms_key_id is empty"}},
		"environment of azure":         {"seal \"azurekeyvault\" {\n  tenant_id = \"t\"\n  vault_name = \"v\"\n  key_name = \"k\"\n  environment = \"X\"\n}", map[int]string{12: "AZUREPUBLICCLOUD"}},
		"endpoint":                     {"seal \"ocikms\" {\n  key_id = \"k\"\n  crypto_endpoint = \"http://x\"\n  management_endpoint = \"https://y\"\n}", map[int]string{10: "https URL"}},
		"reference":                    {"tls {\n  cert = \"PLANTED\"\n}", map[int]string{9: "cert is not a reference"}},
		"reference to a directory up":  {"tls {\n  cert = \"file:/a/../b\"\n}", map[int]string{9: "cert is not an absolute path"}},
		"reference to a name":          {"tls {\n  cert = \"credential:../x\"\n}", map[int]string{9: "cert is an unknown credential"}},
		"reference with a password":    {"tls {\n  cert = \"https://u:PLANTED@a/b\"\n}", map[int]string{9: "cert is not a valid https URL"}},
		"reference to a parameter":     {"tls {\n  key = \"arn:aws:ssm:eu-central-1:123456789012:parameter/PLANTED\"\n}", map[int]string{9: "or the ARN, resource name or URL of a secret"}},
		"reference in the clear":       {"tls {\n  cert = \"http://a/b\"\n}", map[int]string{9: "not a reference"}},
		"issuer and key":               {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n    auth \"gcp\" { role = \"r\" }\n  }\n  key = \"file:/k\"\n}", map[int]string{14: `key and issuer are mutually exclusive`}},
		"issuer, a short life":         {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n    auth \"gcp\" { role = \"r\" }\n    ttl = \"1h\"\n  }\n}", map[int]string{13: `not a duration from 6h`}},
		"issuer, a wrong name":         {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n    auth \"gcp\" { role = \"r\" }\n    names = [\"a b\"]\n  }\n}", map[int]string{13: `invalid DNS name or IP address "a b"`}},
		"issuer, a path":               {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n    auth \"gcp\" { role = \"r\" }\n    mount = \"../sys\"\n  }\n}", map[int]string{13: `mount: invalid name "../sys"`}},
		"issuer, another":              {"tls {\n  issuer \"scep\" {\n    address = \"https://a:1\"\n  }\n}", map[int]string{9: `unsupported issuer "scep"`}},
		"acme without a directory":     {"tls {\n  issuer \"acme\" {\n  }\n}", map[int]string{9: "missing key directory"}},
		"acme, in the clear":           {"tls {\n  issuer \"acme\" {\n    directory = \"http://ca.example.net/directory\"\n  }\n}", map[int]string{9: "firewall.acme_servers is empty", 10: "directory is not a valid https URL"}},
		"acme that is shut out":        {"tls {\n  issuer \"acme\" {\n    directory = \"https://10.4.0.1/directory\"\n  }\n}", map[int]string{9: "firewall.acme_servers is empty", 10: "not in firewall.egress"}},
		"acme, a key of vault":         {"tls {\n  issuer \"acme\" {\n    directory = \"https://a/d\"\n    role = \"r\"\n  }\n}", map[int]string{9: "firewall.acme_servers is empty", 11: `unknown key "role"`}},
		"acme, a wrong contact":        {"tls {\n  issuer \"acme\" {\n    directory = \"https://a/d\"\n    contact = [\"mailto:a@b.example\"]\n  }\n}", map[int]string{9: "firewall.acme_servers is empty", 11: "invalid e-mail address"}},
		"acme, a key in the file":      {"tls {\n  issuer \"acme\" {\n    directory = \"https://a/d\"\n    eab_key_id = \"credential:strongroom.eab.id\"\n    eab_key = \"PLANTED\"\n  }\n}", map[int]string{9: "firewall.acme_servers is empty", 12: "eab_key is not a reference"}},
		"acme, half a binding":         {"tls {\n  issuer \"acme\" {\n    directory = \"https://a/d\"\n    eab_key = \"credential:strongroom.eab.key\"\n  }\n}", map[int]string{9: "firewall.acme_servers is empty", 11: "eab_key without eab_key_id"}},
		"issuer that is shut out":      {"tls {\n  issuer \"vault\" {\n    address = \"https://10.4.0.1:1\"\n    role = \"r\"\n    auth \"gcp\" { role = \"r\" }\n  }\n}", map[int]string{10: "not in firewall.egress"}},
		"issuer without a login":       {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n  }\n}", map[int]string{9: "missing auth block"}},
		"issuer, another login":        {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n    auth \"token\" { role = \"r\" }\n  }\n}", map[int]string{12: `unsupported auth method "token"`}},
		"issuer, half a login":         {"tls {\n  issuer \"vault\" {\n    address = \"https://a:1\"\n    role = \"r\"\n    auth \"aws\" { }\n  }\n}", map[int]string{12: "missing key role"}},
		"auth":                         {`auth "token" {}`, map[int]string{8: "unsupported auth method \"token\""}},
		"role":                         {"auth \"cert\" {\n  role = \"a/b\"\n}", map[int]string{9: "role: invalid name \"a/b\""}},
		"mount":                        {"auth \"cert\" {\n  mount = \"../sys\"\n}", map[int]string{9: "mount: invalid name \"../sys\""}},
		"statsd":                       {"telemetry {\n  statsd_address = \"10.3.0.5\"\n}", map[int]string{9: "host:port"}},
		"statsd that is shut out":      {"telemetry {\n  statsd_address = \"10.4.0.5:8125\"\n}", map[int]string{9: "not in firewall.egress"}},
		"tag":                          {"telemetry {\n  dogstatsd_tags = [\"a,b\"]\n}", map[int]string{9: "invalid tag \"a,b\""}},
		"hostname":                     {"telemetry {\n  disable_hostname = \"maybe\"\n}", map[int]string{9: "disable_hostname must be true or false"}},
		"prefix":                       {"telemetry {\n  metrics_prefix = \"a b\"\n}", map[int]string{9: "invalid prefix \"a b\""}},
		"users as a list":              {"telemetry {\n  basic_auth = [\"a\"]\n}", map[int]string{9: "object of strings"}},
		"user with an expression":      {"telemetry {\n  basic_auth = { (x) = \"a\" }\n}", map[int]string{9: "object of strings"}},
		"password":                     {"telemetry {\n  basic_auth = { a = \"PLANTED\" }\n}", map[int]string{9: "is not a bcrypt hash"}},
		"audit":                        {`audit "kafka" {}`, map[int]string{8: "unsupported audit device \"kafka\""}},
		"audit twice":                  {"audit \"file\" {}\naudit \"file\" {}", map[int]string{9: "duplicate audit device \"file\""}},
		"audit in the clear":           {"audit \"file\" {\n  log_raw = true\n}", map[int]string{9: `unknown key "log_raw"`}},
		"audit path":                   {"audit \"file\" {\n  file_path = \"/etc/x\"\n}", map[int]string{9: `unknown key "file_path"`}},
		"audit without a label":        {`audit {}`, map[int]string{8: "missing"}},
		"two seals":                    {"seal \"shamir\" {}\nseal \"shamir\" {}", map[int]string{9: "duplicate"}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			_, err := node.Parse("node.hcl", []byte(top+c.src), image)
			var got node.ConfigErrors
			if !errors.As(err, &got) {
				t.Fatalf("got %v, want ConfigErrors", err)
			}
			if strings.Contains(hints.Render(err), "PLANTED") {
				t.Errorf("a secret is quoted: %v", err)
			}
			lines := map[int]string{}
			for _, m := range got {
				lines[m.Line] += m.String()
				if m.Hint == "" {
					t.Errorf("no hint: %v", m)
				}
			}
			if !slices.Equal(slices.Sorted(maps.Keys(lines)), slices.Sorted(maps.Keys(c.want))) {
				t.Errorf("errors on other lines:\n%v", err)
			}
			for line, text := range c.want {
				if !strings.Contains(lines[line], text) {
					t.Errorf("line %d lacks %q:\n%v", line, text, err)
				}
			}
		})
	}
}

func TestACMEIssuer(t *testing.T) {
	c, err := node.Parse("node.hcl", []byte(strings.Replace(top, "firewall {", "firewall {\n  acme_servers = [\"10.3.0.9\"]", 1)+`tls {
  issuer "acme" {
    directory  = "https://10.3.0.9/acme/acme/directory"
    names      = ["vault.example.net"]
    contact    = ["pki@example.net"]
    eab_key_id = "credential:strongroom.eab.id"
    eab_key    = "projects/p-1/secrets/eab"
  }
}`), image)
	if err != nil {
		t.Fatal(err)
	}
	const directory = "https://10.3.0.9/acme/acme/directory"
	want := node.TLS{Cert: directory, Key: directory, CA: node.DefaultCA, Issuer: &node.Issuer{Type: "acme", Names: []string{"vault.example.net"}, ACME: &node.ACMEIssuer{
		Directory: directory, Contact: []string{"pki@example.net"}, EABKeyID: "credential:strongroom.eab.id", EABKey: "projects/p-1/secrets/eab",
	}}}
	if diff := cmp.Diff(want, c.TLS); diff != "" {
		t.Error(diff)
	}
	if !slices.Equal(c.Firewall.ACMEServers, node.Networks{"10.3.0.9/32"}) {
		t.Errorf("acme_servers is %v", c.Firewall.ACMEServers)
	}
}

func TestJoinNeedsPeers(t *testing.T) {
	src := strings.Replace(top, `cluster_peers = ["10.1.2.0/24"]`, "", 1) + `join { srv = "a.b" }`
	if _, err := node.Parse("node.hcl", []byte(src), image); err == nil || !strings.Contains(err.Error(), "cluster_peers is empty") {
		t.Errorf("got %v", err)
	}
}

func TestLicenseIsForVault(t *testing.T) {
	_, err := node.Parse("node.hcl", []byte(top+"license {\n  key = \"file:/etc/vault.hclic\"\n}"), node.Image{Server: "openbao", ClusterPort: 8201})
	if err == nil || !strings.Contains(hints.Render(err), "license is for Vault Enterprise") {
		t.Errorf("got %v", err)
	}
}
