package existing_test

import (
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// settingChanges are the rows of TestChanges for the checks of the configuration and of secrets.
var settingChanges = []change{
	{"tls-outgoing", "consul without TLS", configured(`storage "raft" {`, "storage \"consul\" {\n address = \"10.0.0.5:8500\""), control.Fail, "storage.consul.address without scheme"},
	{"tls-outgoing", "consul with TLS", configured(`storage "raft" {`, "storage \"consul\" {\n scheme = \"https\"\n address = \"10.0.0.5:8500\""), control.Pass, ""},
	{"tls-outgoing", "consul on this host", configured(`storage "raft" {`, "storage \"consul\" {\n address = \"127.0.0.1:8500\""), control.Pass, ""},
	{"tls-outgoing", "postgresql without verification", configured(`storage "raft" {`, "storage \"postgresql\" {\n connection_url = \"postgres://v:p@db/v?sslmode=require\""), control.Fail, "without sslmode=verify-full"},
	{"tls-outgoing", "postgresql with verification", configured(`storage "raft" {`, "storage \"postgresql\" {\n connection_url = \"postgres://v:p@db/v?sslmode=verify-full\""), control.Pass, ""},
	{"tls-outgoing", "postgresql by socket", configured(`storage "raft" {`, "storage \"postgresql\" {\n connection_url = \"postgres:///v?host=/run/postgresql\""), control.Pass, ""},
	{"tls-outgoing", "transit seal without verification", configured("ui = true", "seal \"transit\" {\n address = \"https://seal\"\n tls_skip_verify = \"true\"\n}"), control.Fail, "seal.transit.tls_skip_verify"},
	{"tls-outgoing", "transit seal without TLS", configured("ui = true", "seal \"transit\" {\n address = \"http://seal:8200\"\n}"), control.Fail, "seal.transit.address with http://"},
	{"tls-outgoing", "configuration denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"shell-history-clean", "bash", func(m *machine) { m.File("/root/.bash_history", "ls\nvault login hvs.x\n") }, control.Fail, "/d' /root/.bash_history\n"},
	{"shell-history-clean", "zsh", func(m *machine) { m.File("/home/admin/.zsh_history", ": 1700000000:0;sudo -E bao kv put a b=c\n") }, control.Fail, "1 in /home/admin/.zsh_history"},
	{"shell-history-clean", "fish", func(m *machine) { m.File("/root/.local/share/fish/fish_history", "- cmd: export VAULT_TOKEN=x\n") }, control.Fail, "fish_history"},
	{"shell-history-clean", "harmless", func(m *machine) {
		m.File("/root/.bash_history", "vault status\nsystemctl restart vault\nls vault kv\n")
	}, control.Pass, ""},
	{"shell-history-clean", "denied", deniedFile("/root/.bash_history"), control.Unknown, "permission denied"},

	{"config-secretless", "secret", configured("ui = true", "seal \"awskms\" {\n secret_key = \"c2VjcmV0IGtleSBvZiBBV1M\"\n}"), control.Fail, "replace the secret"},
	{"config-secretless", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"config-deterministic", "two files", func(m *machine) {
		m.File("/etc/vault.d/b.hcl", "ui = true\n")
		m.process.Arguments[2] = "-config=/etc/vault.d"
	}, control.Fail, "merge the files"},
	{"config-deterministic", "a directory with one file", func(m *machine) { m.process.Arguments[2] = "-config=/etc/vault.d" }, control.Pass, ""},
	{"config-deterministic", "a setting twice", configured("ui = true", "ui = true\nui = false"), control.Fail, "ui more than once"},
	{"config-deterministic", "replaced by the environment", func(m *machine) { m.process.Environment = []string{"VAULT_API_ADDR", "VAULT_LOG_LEVEL"} }, control.Fail, "got VAULT_API_ADDR,"},
	{"config-deterministic", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"arguments-secretless", "token", withProcess(host.ProcessSummary{PID: 5, Name: "vault", Secrets: []string{"argument 2: a token"}}), control.Fail, "vault login -"},
	{"arguments-secretless", "denied", denied("Processes"), control.Unknown, "permission denied"},

	{"leases-short", "a year", configured("ui = true", `max_lease_ttl = "8760h"`), control.Fail, `max_lease_ttl = "768h"`},
	{"leases-short", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"policy-templates-strict", "not set", configured("deny_slash_in_templated_paths = true\n", ""), control.Fail, "echo 'deny_slash_in_templated_paths = true' >> /etc/vault.d/vault.hcl"},
	{"policy-templates-strict", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},
}
