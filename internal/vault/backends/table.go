// Package backends knows the blocks of a server's configuration that connect it to something else: storage, HA storage,
// seals, service registration, and a few more. For each it records which settings are secrets, which name files, which
// environment variables replace them, and when the connection is not encrypted or not verified.
//
// The table follows these sources, which each row names:
//
//   - "vault:" is the source of Vault 1.21.1 (github.com/hashicorp/vault). The variables of its seals are listed in
//     internalshared/configutil/env_var_util.go.
//   - "wrapping:" is github.com/hashicorp/go-kms-wrapping/wrappers, in the versions that Vault 1.21.1 requires.
//   - "vault docs:" and "openbao docs:" are pages below website/content/docs/configuration in the repositories of Vault
//     and of OpenBao (August 2026).
//
// A type that is not in the table is reported as unknown, never as safe.
package backends

import "strings"

// role is what the value of a setting is.
type role int

const (
	plain       role = iota // decides about the connection, or is replaced by a variable
	secret                  // a secret itself
	secretOrRef             // a secret itself, or env://NAME, or file://PATH
	keyFile                 // the path of a file with keys or credentials
	trustedFile             // the path of a certificate, a library or another file that the server trusts
	database                // a connection string of PostgreSQL, which can contain all of the above
)

// setting is a setting of a block. A variable that starts with VAULT_ is also read with the prefix BAO_ by OpenBao.
type setting struct {
	name     string // in lower case; "" if only a variable sets it
	is       role
	override string // variables that replace the value of the file, separated by spaces
	fallback string // variables that count if the file has no value
	usual    string // the file that the server tries otherwise; "~" is its home directory
}

// backend is one row of the table.
type backend struct {
	kinds    string // of blocks, separated by spaces; "storage" includes ha_storage
	types    string // separated by spaces; "" for blocks without a label
	source   string
	settings []setting
	// connect examines the connections. It is nil if there are none, or if they always use TLS with verification.
	connect func(*connection)
}

// Settings that several rows share.
var (
	tlsFiles = []setting{
		{name: "tls_key_file", is: keyFile}, {name: "tls_cert_file", is: trustedFile},
		{name: "tls_ca_file", is: trustedFile},
	}
	awsFiles = []setting{
		{is: keyFile, fallback: "AWS_SHARED_CREDENTIALS_FILE", usual: "~/.aws/credentials"},
		{is: keyFile, fallback: "AWS_WEB_IDENTITY_TOKEN_FILE"},
		{is: trustedFile, fallback: "AWS_CONFIG_FILE", usual: "~/.aws/config"},
		{is: trustedFile, fallback: "AWS_CA_BUNDLE"},
	}
	awsKeys = []setting{
		{name: "access_key", is: secret, fallback: "AWS_ACCESS_KEY_ID"},
		{name: "secret_key", is: secret, fallback: "AWS_SECRET_ACCESS_KEY"},
		{name: "session_token", is: secret, fallback: "AWS_SESSION_TOKEN"},
	}
	gcpFile = setting{
		is: keyFile, fallback: "GOOGLE_APPLICATION_CREDENTIALS",
		usual: "~/.config/gcloud/application_default_credentials.json",
	}
	oracleFile = setting{is: keyFile, fallback: "OCI_CONFIG_FILE", usual: "~/.oci/config"}
)

func with(shared []setting, own ...setting) []setting { return append(own, shared...) }

var table = []backend{
	// Storage.
	{kinds: "storage", source: "vault: command/commands.go",
		types: "file file_transactional inmem inmem_ha inmem_transactional inmem_transactional_ha"},
	{kinds: "storage", types: "pebbledb", source: "openbao: release 2.7, in place of file"},
	{kinds: "storage", types: "raft", source: "vault: physical/raft; openbao docs: storage/raft", connect: raft,
		settings: []setting{
			{name: "path", override: "VAULT_RAFT_PATH"},
			{name: "node_id", override: "VAULT_RAFT_NODE_ID"},
			{name: "retry_join.leader_client_key", is: secret},
			{name: "retry_join.leader_client_key_file", is: keyFile},
			{name: "retry_join.leader_client_cert_file", is: trustedFile},
			{name: "retry_join.leader_ca_cert_file", is: trustedFile},
		}},
	{kinds: "storage", types: "aerospike", source: "vault: physical/aerospike", connect: aerospike,
		settings: []setting{{name: "password", is: secret}}},
	{kinds: "storage", types: "alicloudoss", source: "vault: physical/alicloudoss", connect: urls("http", "endpoint"),
		settings: []setting{
			{name: "endpoint", override: "ALICLOUD_OSS_ENDPOINT"},
			{name: "bucket", override: "ALICLOUD_OSS_BUCKET"},
			{name: "access_key", is: secret, override: "ALICLOUD_ACCESS_KEY"},
			{name: "secret_key", is: secret, override: "ALICLOUD_SECRET_KEY"},
		}},
	{kinds: "storage", types: "azure", source: "vault: physical/azure",
		connect: all(urls("https", "arm_endpoint"), urls("http", "testhost")),
		settings: []setting{
			{name: "accountname", override: "AZURE_ACCOUNT_NAME"},
			{name: "accountkey", is: secret, override: "AZURE_ACCOUNT_KEY"},
			{name: "container", override: "AZURE_BLOB_CONTAINER"},
			{name: "arm_endpoint", override: "AZURE_ARM_ENDPOINT"},
		}},
	{kinds: "storage", types: "cassandra", source: "vault: physical/cassandra", connect: switched("hosts", "tls", "1"),
		settings: []setting{
			{name: "password", is: secret}, {name: "pem_bundle_file", is: keyFile}, {name: "pem_json_file", is: keyFile},
		}},
	{kinds: "storage", types: "cockroachdb", source: "vault: physical/cockroachdb", connect: postgres,
		settings: with(postgresVariables, setting{name: "connection_url", is: database})},
	{kinds: "storage service_registration", types: "consul", connect: consul,
		source: "vault: physical/consul, serviceregistration/consul; github.com/hashicorp/consul/api",
		settings: with(tlsFiles,
			setting{name: "address", fallback: "CONSUL_HTTP_ADDR"},
			setting{name: "token", is: secret, fallback: "CONSUL_HTTP_TOKEN"},
			setting{fallback: "CONSUL_HTTP_SSL"},
			setting{fallback: "CONSUL_HTTP_SSL_VERIFY"},
			setting{is: keyFile, fallback: "CONSUL_HTTP_TOKEN_FILE"},
			setting{is: keyFile, fallback: "CONSUL_CLIENT_KEY"},
			setting{is: trustedFile, fallback: "CONSUL_CLIENT_CERT"},
			setting{is: trustedFile, fallback: "CONSUL_CACERT"},
			setting{is: trustedFile, fallback: "CONSUL_CAPATH"},
		)},
	{kinds: "storage", types: "couchdb couchdb_transactional", source: "vault: physical/couchdb",
		connect: urls("http", "endpoint"),
		settings: []setting{
			{name: "endpoint", override: "COUCHDB_ENDPOINT"},
			{name: "password", is: secret, override: "COUCHDB_PASSWORD"},
		}},
	{kinds: "storage", types: "dynamodb", source: "vault: physical/dynamodb", connect: urls("https", "endpoint"),
		settings: with(with(awsFiles, awsKeys...),
			setting{name: "endpoint", override: "AWS_DYNAMODB_ENDPOINT"},
			setting{name: "table", override: "AWS_DYNAMODB_TABLE"},
			setting{name: "region", override: "AWS_DYNAMODB_REGION AWS_REGION AWS_DEFAULT_REGION"},
			setting{name: "ha_enabled", override: "DYNAMODB_HA_ENABLED"},
		)},
	{kinds: "storage", types: "etcd", source: "vault: physical/etcd", connect: etcd,
		settings: with(tlsFiles,
			setting{name: "address", override: "ETCD_ADDR"},
			setting{name: "discovery_srv", override: "ETCD_DISCOVERY_SRV"},
			setting{name: "ha_enabled", override: "ETCD_HA_ENABLED"},
			setting{name: "password", is: secret, override: "ETCD_PASSWORD"},
		)},
	{kinds: "storage", types: "foundationdb", source: "vault: physical/foundationdb", connect: foundationDB,
		settings: with(tlsFiles, setting{name: "tls_password", is: secret})},
	{kinds: "storage", types: "gcs", source: "vault: physical/gcs", connect: urls("http", "STORAGE_EMULATOR_HOST"),
		settings: []setting{
			{name: "bucket", override: "GOOGLE_STORAGE_BUCKET"}, {fallback: "STORAGE_EMULATOR_HOST"}, gcpFile,
		}},
	{kinds: "storage", types: "manta", source: "vault: physical/manta", connect: urls("https", "url"),
		settings: []setting{{name: "url", override: "MANTA_URL"}}},
	{kinds: "storage", types: "mssql", source: "vault: physical/mssql", connect: sqlServer,
		settings: []setting{{name: "password", is: secret}}},
	{kinds: "storage", types: "mysql", source: "vault: physical/mysql", connect: mysql,
		settings: []setting{
			{name: "password", is: secret, override: "VAULT_MYSQL_PASSWORD"}, {name: "tls_ca_file", is: trustedFile},
		}},
	{kinds: "storage", types: "oci", source: "vault: physical/oci", settings: []setting{oracleFile}},
	{kinds: "storage", types: "postgresql", source: "vault: physical/postgresql; openbao docs: storage/postgresql",
		connect: postgres,
		settings: with(postgresVariables,
			setting{name: "connection_url", is: database, override: "VAULT_PG_CONNECTION_URL"})},
	{kinds: "storage", types: "s3", source: "vault: physical/s3", connect: s3,
		settings: with(with(awsFiles, awsKeys...),
			setting{name: "endpoint", override: "AWS_S3_ENDPOINT"},
			setting{name: "bucket", override: "AWS_S3_BUCKET"},
			setting{name: "region", override: "AWS_REGION AWS_DEFAULT_REGION"},
		)},
	{kinds: "storage", types: "spanner", source: "vault: physical/spanner",
		connect: urls("http", "SPANNER_EMULATOR_HOST"),
		settings: []setting{
			{name: "database", override: "GOOGLE_SPANNER_DATABASE"}, {fallback: "SPANNER_EMULATOR_HOST"}, gcpFile,
		}},
	{kinds: "storage", types: "swift", source: "vault: physical/swift", connect: swift,
		settings: []setting{
			{name: "auth_url", override: "OS_AUTH_URL"},
			{name: "storage_url", override: "OS_STORAGE_URL"},
			{name: "container", override: "OS_CONTAINER"},
			{name: "password", is: secret, override: "OS_PASSWORD"},
			{name: "auth_token", is: secret, override: "OS_AUTH_TOKEN"},
		}},
	// With the scheme digest, auth_info contains a password, and znode_owner only its hash.
	{kinds: "storage", types: "zookeeper", source: "vault: physical/zookeeper",
		connect:  switched("address", "tls_enabled", "true"),
		settings: with(tlsFiles, setting{name: "auth_info", is: secret})},

	// Seals.
	{kinds: "seal", types: "shamir", source: "vault: internalshared/configutil/kms.go"},
	{kinds: "seal", types: "aead", source: "wrapping: aead", settings: []setting{{name: "key", is: secret}}},
	{kinds: "seal", types: "alicloudkms", source: "wrapping: alicloudkms",
		settings: []setting{
			{name: "kms_key_id", override: "VAULT_ALICLOUDKMS_SEAL_KEY_ID ALICLOUDKMS_WRAPPER_KEY_ID"},
			{name: "access_key", is: secretOrRef, override: "ALICLOUD_ACCESS_KEY"},
			{name: "secret_key", is: secretOrRef, override: "ALICLOUD_SECRET_KEY"},
			{name: "access_secret", is: secretOrRef},
		}},
	{kinds: "seal", types: "awskms", source: "wrapping: awskms", connect: urls("https", "endpoint"),
		settings: with(awsFiles,
			setting{name: "endpoint", override: "AWS_KMS_ENDPOINT"},
			setting{name: "kms_key_id", override: "VAULT_AWSKMS_SEAL_KEY_ID AWSKMS_WRAPPER_KEY_ID"},
			setting{name: "region", override: "AWS_REGION AWS_DEFAULT_REGION"},
			setting{name: "access_key", is: secretOrRef, override: "AWS_ACCESS_KEY_ID"},
			setting{name: "secret_key", is: secretOrRef, override: "AWS_SECRET_ACCESS_KEY"},
			setting{name: "session_token", is: secretOrRef, override: "AWS_SESSION_TOKEN"},
			setting{name: "shared_creds_filename", is: keyFile},
			setting{name: "web_identity_token_file", is: keyFile},
		)},
	{kinds: "seal", types: "azurekeyvault", source: "wrapping: azurekeyvault",
		settings: []setting{
			{name: "vault_name", override: "VAULT_AZUREKEYVAULT_VAULT_NAME AZUREKEYVAULT_WRAPPER_VAULT_NAME"},
			{name: "key_name", override: "VAULT_AZUREKEYVAULT_KEY_NAME AZUREKEYVAULT_WRAPPER_KEY_NAME"},
			{name: "client_secret", is: secretOrRef, override: "AZURE_CLIENT_SECRET"},
			{is: keyFile, fallback: "AZURE_CLIENT_CERTIFICATE_PATH"},
			{is: keyFile, fallback: "AZURE_FEDERATED_TOKEN_FILE"},
		}},
	{kinds: "seal", types: "gcpckms", source: "wrapping: gcpckms",
		settings: []setting{
			{name: "key_ring", override: "VAULT_GCPCKMS_SEAL_KEY_RING GCPCKMS_WRAPPER_KEY_RING"},
			{name: "crypto_key", override: "VAULT_GCPCKMS_SEAL_CRYPTO_KEY GCPCKMS_WRAPPER_CRYPTO_KEY"},
			{name: "credentials", is: keyFile, override: "GOOGLE_CREDENTIALS " + gcpFile.fallback,
				usual: gcpFile.usual},
		}},
	{kinds: "seal", types: "kmip", source: "openbao docs: seal/kmip",
		settings: []setting{
			{name: "endpoint", override: "BAO_KMIP_ENDPOINT"},
			{name: "client_key", is: keyFile, override: "BAO_KMIP_CLIENT_KEY"},
			{name: "client_cert", is: trustedFile, override: "BAO_KMIP_CLIENT_CERT"},
			{name: "ca_cert", is: trustedFile, override: "BAO_KMIP_CA_CERT"},
		}},
	{kinds: "seal", types: "ocikms", source: "wrapping: ocikms",
		connect: urls("https", "crypto_endpoint", "management_endpoint"),
		settings: []setting{
			{name: "key_id", override: "VAULT_OCIKMS_SEAL_KEY_ID OCIKMS_WRAPPER_KEY_ID"},
			{name: "crypto_endpoint", override: "VAULT_OCIKMS_CRYPTO_ENDPOINT OCIKMS_WRAPPER_CRYPTO_ENDPOINT"},
			{name: "management_endpoint",
				override: "VAULT_OCIKMS_MANAGEMENT_ENDPOINT OCIKMS_WRAPPER_MANAGEMENT_ENDPOINT"},
			oracleFile,
		}},
	{kinds: "seal", types: "ovhcloud", source: "openbao docs: seal/ovhcloud", connect: urls("https", "endpoint"),
		settings: []setting{
			{name: "endpoint", override: "OVHCLOUDKMS_ENDPOINT"},
			{name: "token", is: secret, override: "OVHCLOUDKMS_TOKEN"},
			{name: "client_key", is: keyFile, override: "OVHCLOUDKMS_CLIENT_KEY"},
			{name: "client_cert", is: trustedFile, override: "OVHCLOUDKMS_CLIENT_CERT"},
			{name: "ca_cert", is: trustedFile, override: "OVHCLOUDKMS_CA_CERT"},
		}},
	{kinds: "seal", types: "pkcs11", source: "vault docs: seal/pkcs11; openbao docs: seal/pkcs11", connect: pkcs11,
		settings: []setting{
			{name: "lib", is: trustedFile, override: "VAULT_HSM_LIB"},
			{name: "pin", is: secret, override: "VAULT_HSM_PIN"},
			{name: "slot", override: "VAULT_HSM_SLOT"},
			{name: "key_label", override: "VAULT_HSM_KEY_LABEL"},
		}},
	{kinds: "seal", types: "static", source: "openbao docs: seal/static",
		settings: []setting{{name: "current_key", is: secretOrRef}, {name: "previous_key", is: secretOrRef}}},
	{kinds: "seal", types: "tcloudpublic", source: "openbao docs: seal/tcloudpublic",
		connect: urls("https", "identity_endpoint"),
		settings: []setting{
			{name: "identity_endpoint", override: "TCLOUDPUBLIC_IDENTITY_ENDPOINT"},
			{name: "access_key", is: secret, override: "TCLOUDPUBLIC_ACCESS_KEY"},
			{name: "secret_key", is: secret, override: "TCLOUDPUBLIC_SECRET_KEY"},
		}},
	{kinds: "seal", types: "transit", source: "wrapping: transit; vault: internalshared/configutil/kms.go",
		connect: transit,
		settings: []setting{
			{name: "address", override: "VAULT_AGENT_ADDR", fallback: "VAULT_ADDR"},
			{name: "key_name", override: "VAULT_TRANSIT_SEAL_KEY_NAME TRANSIT_WRAPPER_KEY_NAME"},
			{name: "mount_path", override: "VAULT_TRANSIT_SEAL_MOUNT_PATH TRANSIT_WRAPPER_MOUNT_PATH"},
			{name: "token", is: secretOrRef, fallback: "VAULT_TOKEN"},
			{name: "tls_client_key", is: keyFile, fallback: "VAULT_CLIENT_KEY"},
			{name: "tls_client_cert", is: trustedFile, fallback: "VAULT_CLIENT_CERT"},
			{name: "tls_ca_cert", is: trustedFile, fallback: "VAULT_CACERT"},
			{name: "tls_ca_path", is: trustedFile, fallback: "VAULT_CAPATH"},
			{fallback: "VAULT_SKIP_VERIFY"},
		}},

	// Other blocks.
	{kinds: "service_registration", types: "kubernetes", source: "vault: serviceregistration/kubernetes"},
	{kinds: "kms_library", types: "pkcs11", source: "vault docs: kms-library",
		settings: []setting{{name: "library", is: trustedFile}}},
	{kinds: "listener", types: "tcp unix", source: "vault and openbao: configutil/listener.go",
		settings: []setting{
			{name: "tls_key_file", is: keyFile}, {name: "tls_cert_file", is: trustedFile},
			{name: "tls_client_ca_file", is: trustedFile}, {name: "tls_acme_ca_root", is: trustedFile},
			{name: "tls_acme_cache_path", is: keyFile}, {name: "tls_acme_eab_mac_key", is: secret},
		}},
	{kinds: "telemetry", source: "vault: internalshared/configutil/telemetry.go",
		settings: []setting{{name: "circonus_api_token", is: secret}}},
	{kinds: "cloud", source: "vault: internalshared/configutil/hcp_link.go",
		settings: []setting{{name: "client_secret", is: secret, override: "HCP_CLIENT_SECRET"}}},
}

// topLevel are the settings outside of blocks (vault: command/server.go and command/log_flags.go), and the variables
// with which every Go program replaces the system's certificate authorities.
var topLevel = backend{settings: []setting{
	{name: "api_addr", override: "VAULT_API_ADDR VAULT_REDIRECT_ADDR VAULT_ADVERTISE_ADDR"},
	{name: "cluster_addr", override: "VAULT_CLUSTER_ADDR"},
	{name: "disable_mlock", override: "VAULT_DISABLE_MLOCK"},
	{name: "license_path", is: trustedFile, override: "VAULT_LICENSE_PATH"},
	{name: "log_format", override: "VAULT_LOG_FORMAT"},
	{name: "log_level", override: "VAULT_LOG_LEVEL"},
	{name: "plugin_tmpdir", override: "VAULT_PLUGIN_TMPDIR"},
	{name: "ui", override: "VAULT_UI"},
	{fallback: "VAULT_SEAL_TYPE"},
	{is: trustedFile, fallback: "SSL_CERT_FILE"},
}}

// postgresVariables are the defaults of a connection string (github.com/jackc/pgconn).
var postgresVariables = []setting{
	{fallback: "PGHOST"}, {fallback: "PGSSLMODE"}, {fallback: "PGSERVICE"},
	{is: keyFile, fallback: "PGPASSFILE", usual: "~/.pgpass"},
	{is: keyFile, fallback: "PGSERVICEFILE", usual: "~/.pg_service.conf"},
	{is: keyFile, fallback: "PGSSLKEY", usual: "~/.postgresql/postgresql.key"},
	{is: trustedFile, fallback: "PGSSLCERT", usual: "~/.postgresql/postgresql.crt"},
	{is: trustedFile, fallback: "PGSSLROOTCERT", usual: "~/.postgresql/root.crt"},
}

// arguments are the roles of the words NAME=VALUE inside a value: in auto_join (github.com/hashicorp/go-discover), and
// in connection strings of PostgreSQL.
var arguments = map[string]role{
	"access_key_id": secret, "access_key_secret": secret, "api_key": secret, "api_token": secret, "auth_token": secret,
	"password": secret, "secret_access_key": secret, "session_token": secret, "sslpassword": secret, "token": secret,
	"credentials_file": keyFile, "kubeconfig": keyFile, "passfile": keyFile, "servicefile": keyFile, "sslkey": keyFile,
	"sslcert": trustedFile, "sslrootcert": trustedFile,
}

// rowOf returns the row of a block, or nil.
func rowOf(kind, label string) *backend {
	kind = strings.TrimPrefix(kind, "ha_")
	for i := range table {
		if b := &table[i]; hasWord(b.kinds, kind) && (b.types == label || hasWord(b.types, label)) {
			return b
		}
	}
	return nil
}

// needsRow reports whether nothing is known about a block of this kind unless the table contains its type.
func needsRow(kind string) bool {
	return hasWord("storage ha_storage seal service_registration kms_library", kind)
}

func hasWord(words, word string) bool {
	for w := range strings.FieldsSeq(words) {
		if w == word {
			return true
		}
	}
	return false
}
