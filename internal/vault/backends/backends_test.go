package backends

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/vault/config"
)

// server reads a configuration, and variables NAME=VALUE as far as a host reveals them.
func server(t testing.TB, text string, variables ...string) Server {
	t.Helper()
	settings, err := config.Parse("test.hcl", []byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	env := Environment{Values: map[string]string{"HOME": "/home"}}
	for _, v := range variables {
		name, value, assigned := strings.Cut(v, "=")
		env.Names, env.OpenBao = append(env.Names, name), env.OpenBao || strings.HasPrefix(name, "BAO_")
		if value, ok := Reveal(name, value); ok && assigned {
			env.Values[name] = value
		}
	}
	return Server{settings, env}
}

var around = Surroundings{
	Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.2")},
	ReadFile: func(path string) ([]byte, error) {
		if path == "gone" {
			return nil, errors.New("gone")
		}
		return []byte("# a cluster\nname:id@" + path + "\n"), nil
	},
}

func TestConnections(t *testing.T) {
	const weak, sound, unknown = "weak", "sound", "unknown"
	pg := func(url string) string { return fmt.Sprintf(`storage "postgresql" { connection_url = %q }`, url) }
	for _, c := range [][]string{ // the result, the configuration, variables
		{sound, `storage "file" { path = "/a" }`},
		{unknown, `storage "tape" {}`},
		{unknown, `storage "file" {} seal "safe" {}`},
		{unknown, `service_registration "dns" {}`},
		{sound, `storage "raft" { retry_join { leader_api_addr = "https://a" } }`},
		{weak, `storage "raft" { retry_join { leader_api_addr = "http://a" } retry_join { leader_api_addr = "https://b" } }`},
		{weak, `{"storage": {"raft": {"retry_join": [{"leader_api_addr": "http://a"}]}}}`},
		{weak, `{"storage": [{"raft": {"path": "/a", "retry_join": {"auto_join_scheme": "http"}}}]}`},
		{weak, `storage "raft" { retry_join { auto_join = "provider=os insecure=1" } }`},
		{weak, `storage "aerospike" { hostlist = "localhost:3000,a:3000" }`},
		{sound, `storage "aerospike" {}`},
		{weak, `storage "alicloudoss" { endpoint = "oss.example" }`},
		{sound, `storage "azure" { accountName = "a" }`},
		{weak, `storage "azure" { testHost = "a" }`},
		{weak, `storage "cassandra" { hosts = "a" }`},
		{weak, `storage "cassandra" { hosts = "a" tls = 1 tls_skip_verify = 1 }`},
		{sound, `storage "cassandra" { hosts = "a" tls = 1 }`},
		{weak, `storage "cockroachdb" { connection_url = "postgres://a/v" }`},
		{sound, `storage "consul" {}`},
		{sound, `storage "consul" { address = "unix:///run/consul.sock" }`},
		{sound, `storage "consul" { address = "192.0.2.2:8500" }`},
		{sound, `storage "consul" { address = "https://a" }`, "CONSUL_HTTP_SSL_VERIFY=false"},
		{sound, `storage "consul" { address = "a" }`, "CONSUL_HTTP_SSL=true"},
		{weak, `storage "consul" { address = "a" }`, "CONSUL_HTTP_SSL=false"},
		{weak, `storage "consul" { address = "a" Scheme = "https" }`},
		{weak, `storage "consul" { address = "https://a" scheme = "http" }`},
		{weak, `storage "consul" { address = "localhost.example" }`},
		{weak, `storage "consul" {}`, "CONSUL_HTTP_ADDR=https://a", "CONSUL_HTTP_SSL_VERIFY=false"},
		{unknown, `storage "consul" {}`, "CONSUL_HTTP_ADDR"},
		{weak, `ha_storage "consul" { address = "a" }`},
		{weak, `service_registration "consul" { address = "https://a" tls_skip_verify = true }`},
		{weak, `storage "couchdb" { endpoint = "HTTP://localhost:pw@a" }`},
		{weak, `storage "dynamodb" { endpoint = "https://a" }`, "AWS_DYNAMODB_ENDPOINT=http://a"},
		{weak, `storage "etcd" { address = "https://a:2379,http://b:2379" }`},
		{weak, `storage "etcd" { address = "a:2379" }`},
		{sound, `storage "etcd" { address = "a:2379" tls_ca_file = "/ca" }`},
		{unknown, `storage "etcd" { discovery_srv = "example" }`},
		{weak, `storage "foundationdb" { cluster_file = "a:4500:tls,b:4500" }`},
		{weak, `storage "foundationdb" { cluster_file = "a:4500:tls" tls_verify_peers = "Check.Valid=0" }`},
		{sound, `storage "foundationdb" { cluster_file = "a:4500:tls" }`},
		{unknown, `storage "foundationdb" { cluster_file = "gone" }`},
		{weak, `storage "gcs" {}`, "STORAGE_EMULATOR_HOST=a:9000"},
		{weak, `storage "manta" { url = "http://a" }`},
		{weak, `storage "mssql" { server = "a" }`},
		{weak, `storage "mssql" { server = "a;encrypt=true;TrustServerCertificate=true" }`},
		{sound, `storage "mssql" { server = "a;encrypt=true" }`},
		{sound, `storage "mssql" { server = "localhost\\one" }`},
		{weak, `storage "mysql" { address = "a:3306" }`},
		{sound, `storage "mysql" { address = "a:3306" tls_ca_file = "/ca" plaintext_connection_allowed = true }`},
		{weak, pg("host=a user=v")},
		{weak, pg("host = 'a' sslmode=verify-full sslmode=prefer")},
		{weak, pg("postgres://localhost/v?host=a")},
		{weak, pg("postgres://v:[redacted]@[::1]:5432,a:5432/v")},
		{weak, pg("postgres://a/v?sslmode=verify-ca")},
		{weak, pg("password='x sslmode=verify-full' host=a")},
		{weak, pg("dbname=v"), "PGHOST=a"},
		{weak, pg("host=a sslmode=verify-full"), "BAO_PG_CONNECTION_URL=postgres://v:p@a/v"},
		{sound, pg("host=a"), "VAULT_PG_CONNECTION_URL=dbname=v"},
		{sound, pg("host=a"), "PGSSLMODE=verify-full"},
		{sound, pg("postgres://a/v?sslmode=verify-ca&sslrootcert=/ca")},
		{sound, pg("postgres://%2Frun%2Fpostgresql/v?sslmode=disable")},
		{unknown, pg("service=vault")},
		{weak, `storage "s3" { disable_ssl = "true" }`},
		{sound, `storage "s3" { endpoint = "a:9000" }`},
		{sound, `storage "s3" { endpoint = "127.0.0.1:9000" disable_ssl = "true" }`},
		{weak, `storage "spanner" {}`, "SPANNER_EMULATOR_HOST=a:9010"},
		{weak, `storage "swift" { auth_url = "http://a" storage_url = "https://a" }`},
		{unknown, `storage "swift" { auth_url = "https://a" }`},
		{weak, `storage "zookeeper" { address = "localhost:2181,a:2181" }`},
		{sound, `storage "zookeeper" { address = "a:2181" tls_enabled = "true" }`},
		{weak, `seal "awskms" {}`, "AWS_KMS_ENDPOINT=http://a"},
		{weak, `seal "ocikms" { management_endpoint = "http://a" }`},
		{unknown, `seal "pkcs11" { lib = "/usr/lib/libCryptoki2_64.so" }`},
		{sound, `seal "pkcs11" { lib = "/usr/lib/softhsm/libsofthsm2.so" }`},
		{weak, `seal "transit" { address = "https://a" tls_skip_verify = "false" }`, "VAULT_SKIP_VERIFY=1"},
		{sound, `seal "transit" { address = "https://a" }`, "VAULT_SKIP_VERIFY=false", "VAULT_ADDR=http://a"},
		{weak, `seal "transit" { address = "http://a" disabled = true } seal "transit" { address = "https://b" }`},
		{weak, `ui = true`, "VAULT_SEAL_TYPE=transit", "VAULT_ADDR=http://a"},
	} {
		found, got := server(t, c[1], c[2:]...).Connections(around), sound
		if len(found.Weak) > 0 {
			got = weak
		} else if len(found.Unknown) > 0 {
			got = unknown
		}
		if got != c[0] {
			t.Errorf("%q is %s, not %s: %+v", c[1:], got, c[0], found)
		}
	}
}

func TestFiles(t *testing.T) {
	files, unknown := server(t, `
		listener "tcp" { tls_cert_file = "/both.pem" tls_key_file = "/both.pem" tls_client_ca_file = "clients.pem" }
		listener "tcp" { tls_disable = true tls_key_file = "/unused" }
		ha_storage "raft" { retry_join { auto_join = "provider=gce credentials_file=/gce.json" } }
		storage "postgresql" { connection_url = "postgres://a/v?sslkey=/pg.key&sslrootcert=system" }
		seal "gcpckms" { credentials = "/replaced.json" }
		seal "awskms" { secret_key = "file:///aws.key" access_key = "env://KEY" }
		kms_library "pkcs11" { library = "/hsm.so" }`, "GOOGLE_APPLICATION_CREDENTIALS=/kms.json").Files()
	got := map[string]bool{}
	for _, f := range files {
		if !f.Optional || f.Path == "/home/.aws/credentials" {
			got[f.Path] = f.Private
		}
	}
	want := map[string]bool{
		"/both.pem": true, "/gce.json": true, "/pg.key": true, "/kms.json": true, "/aws.key": true,
		"/home/.aws/credentials": true, "clients.pem": false, "/hsm.so": false,
	}
	if !maps.Equal(got, want) || len(unknown) > 0 {
		t.Errorf("got %v and %v, want %v", got, unknown, want)
	}
	if _, unknown := server(t, `seal "safe" {}`).Files(); len(unknown) != 1 {
		t.Errorf("an unknown seal gives %v", unknown)
	}
}

func TestReplaced(t *testing.T) {
	s := server(t, `ui = true log_level = "Info" api_addr = "https://a" seal "awskms" { region = "a" secret_key = "b" }`,
		"VAULT_UI=1", "VAULT_LOG_LEVEL=INFO", "VAULT_API_ADDR=", "AWS_REGION=b", "AWS_SECRET_ACCESS_KEY=c", "VAULT_CLUSTER_ADDR=x")
	want := []string{"AWS_REGION replaces seal.awskms.region", "AWS_SECRET_ACCESS_KEY replaces seal.awskms.secret_key"}
	if got := s.Replaced(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSecretsAreNeverRevealed(t *testing.T) {
	variables := map[string]string{
		"GOOGLE_CREDENTIALS": `{"private_key": "hush"}`, "OTHER": "hush",
		"VAULT_PG_CONNECTION_URL": "postgres://v:hush@a/v?password=hush", "BAO_PG_CONNECTION_URL": "password='a hush' host=a",
	}
	for _, b := range table {
		if b.source == "" {
			t.Errorf("%s %s has no source", b.kinds, b.types)
		}
		for _, s := range b.settings {
			for name := range strings.FieldsSeq(s.override + " " + s.fallback) {
				if s.is == secret || s.is == secretOrRef {
					variables[name], variables[forOpenBao(name)] = "hush", "hush"
				}
			}
		}
	}
	for name, value := range variables {
		if got, _ := Reveal(name, value); strings.Contains(got, "hush") {
			t.Errorf("%s is revealed as %q", name, got)
		}
	}
}

func FuzzConnections(f *testing.F) {
	for _, seed := range []string{"", "postgres://a:b@[::1],c/d?host=e&%", `host='a\' b="`, "a;encrypt", "unix://", "a@b:tls"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for i := range table {
			b := block{name: "block", row: &table[i], texts: func(string) []string { return []string{text + "hush"} }}
			c := &connection{block: b, Surroundings: around}
			if b.row.connect != nil {
				b.row.connect(c)
			}
			if told := fmt.Sprint(c.found, c.unknown); strings.Contains(told, "hush") {
				t.Errorf("%s tells a value: %s", b.row.types, told)
			}
		}
	})
}
