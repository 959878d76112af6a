package unmanaged_test

import (
	"io/fs"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// settingChanges are the rows of TestChanges for the checks of the configuration and of secrets.
var settingChanges = []change{
	{"vault-seal-authenticated", "consul without TLS", configured(`storage "raft" {`, "storage \"consul\" {\n address = \"10.0.0.5:8500\""), control.Fail, "storage.consul.address without scheme"},
	{"vault-seal-authenticated", "consul with TLS", configured(`storage "raft" {`, "storage \"consul\" {\n scheme = \"https\"\n address = \"10.0.0.5:8500\""), control.Pass, ""},
	{"vault-seal-authenticated", "consul on this host", configured(`storage "raft" {`, "storage \"consul\" {\n address = \"127.0.0.1:8500\""), control.Pass, ""},
	{"vault-seal-authenticated", "postgresql without verification", configured(`storage "raft" {`, "storage \"postgresql\" {\n connection_url = \"postgres://v:p@db/v?sslmode=require\""), control.Fail, "without sslmode=verify-full"},
	{"vault-seal-authenticated", "postgresql with verification", configured(`storage "raft" {`, "storage \"postgresql\" {\n connection_url = \"postgres://v:p@db/v?sslmode=verify-full\""), control.Pass, ""},
	{"vault-seal-authenticated", "postgresql by socket", configured(`storage "raft" {`, "storage \"postgresql\" {\n connection_url = \"postgres:///v?host=/run/postgresql\""), control.Pass, ""},
	{"vault-seal-authenticated", "transit seal without verification", configured("ui = true", "seal \"transit\" {\n address = \"https://seal\"\n tls_skip_verify = \"true\"\n}"), control.Fail, "seal.transit.tls_skip_verify"},
	{"vault-seal-authenticated", "transit seal without TLS", configured("ui = true", "seal \"transit\" {\n address = \"http://seal:8200\"\n}"), control.Fail, "seal.transit.address with http://"},
	{"vault-seal-authenticated", "consul at the host's own address", withStorage(`"consul" { address = "192.0.2.2:8500"`), control.Pass, ""},
	{"vault-seal-authenticated", "an unknown storage", withStorage(`"tape" {`), control.Unknown, "storage.tape is of a type"},
	{"vault-seal-authenticated", "consul by a variable", both(withStorage(`"consul" {`), serverVariable("CONSUL_HTTP_ADDR", "consul:8500")),
		control.Fail, "CONSUL_HTTP_ADDR without"},
	{"vault-seal-authenticated", "the variables of a stopped server", both(withStorage(`"postgresql" {`), func(m *machine) {
		m.process.PID = 0
		m.unit["Environment"] = "A=b c PGSSLMODE=verify-full"
		m.unit["EnvironmentFiles"] = `[["/etc/vault.d/vault.env",false]]`
		m.File("/etc/vault.d/vault.env", "# PGHOST=localhost\nPGHOST=\"db\"\nPGSSLMODE=prefer\n")
	}), control.Fail, "without sslmode=verify-full"},
	{"vault-seal-authenticated", "configuration denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"shell-history-absent", "bash", func(m *machine) { m.File("/root/.bash_history", "ls\nvault login hvs.x\n") }, control.Fail, "!d' /root/.bash_history\n"},
	{"shell-history-absent", "zsh", func(m *machine) { m.File("/home/admin/.zsh_history", ": 1700000000:0;sudo -E bao kv put a b=c\n") }, control.Fail, "1 in /home/admin/.zsh_history"},
	{"shell-history-absent", "fish", func(m *machine) { m.File("/root/.local/share/fish/fish_history", "- cmd: export VAULT_TOKEN=x\n") }, control.Fail, "fish_history"},
	{"shell-history-absent", "harmless", func(m *machine) {
		m.File("/root/.bash_history", "vault status\nsystemctl restart vault\nls vault kv\n")
	}, control.Pass, ""},
	{"shell-history-absent", "commands without secrets", withHomeFile("/root/.bash_history",
		"vault login\nvault operator unseal\nvault kv get a/b\nexport VAULT_TOKEN=$(cat t)\n"), control.Pass, ""},
	{"shell-history-absent", "a token for curl", withHomeFile("/root/.bash_history", "ls\ncurl -H 'X-Vault-Token: root' $a\n"),
		control.Fail, "in these lines: 2"},
	{"shell-history-absent", "a copy", withHomeFile("/root/.bash_history-04711.tmp", typed), control.Fail, "04711.tmp"},
	{"shell-history-absent", "zsh's other name", withHomeFile("/root/.histfile", typed), control.Fail, ".histfile"},
	{"shell-history-absent", "a directory of histories", withHomeFile("/root/.history/pts-3", typed), control.Fail, "pts-3"},
	{"shell-history-absent", "below .local/state", withHomeFile("/root/.local/state/bash/history", typed), control.Fail, "state"},
	{"shell-history-absent", "an account of LDAP", withHomeFile("/home/kim/.bash_history", typed), control.Fail, "/home/kim"},
	{"shell-history-absent", "a database", withHomeFile("/root/.local/share/atuin/history.db", "\x00"+typed),
		control.Fail, "# then delete them"},
	{"shell-history-absent", "a link to another file", func(m *machine) {
		m.File("/srv/shared", typed).Symlink("/home/admin/.bash_history", "/srv/shared")
	}, control.Fail, "# then delete them"},
	{"shell-history-absent", "a link to /dev/null", func(m *machine) {
		m.Special("/dev/null", fs.ModeDevice|fs.ModeCharDevice|0o666).Symlink("/root/.bash_history", "/dev/null")
	}, control.Pass, ""},
	{"shell-history-absent", "a stored token", withHomeFile("/root/.vault-token", "abc"), control.Fail, "token revoke -self"},
	{"shell-history-absent", "an empty token file", withHomeFile("/root/.vault-token", ""), control.Pass, ""},
	{"shell-history-absent", "home denied", deniedFile("/home/admin"), control.Unknown, "permission denied"},
	{"shell-history-absent", "denied", both(withHomeFile("/root/.bash_history", "ls\n"), deniedFile("/root/.bash_history")), control.Unknown, "permission denied"},

	{"vault-config-secretless", "secret", configured("ui = true", "seal \"awskms\" {\n secret_key = \"c2VjcmV0IGtleSBvZiBBV1M\"\n}"), control.Fail, "replace the secret"},
	{"vault-config-secretless", "a key of Azure", withStorage(`"azure" { accountKey = "c2VjcmV0"`), control.Fail, "AZURE_ACCOUNT_KEY"},
	{"vault-config-secretless", "the key of a seal", configured("ui = true", `seal "aead" { key = "c2VjcmV0" }`),
		control.Fail, "seal.aead.key is set"},
	{"vault-config-secretless", "a password with a slash", withStorage(`"mysql" { password = "/k2Xp9"`), control.Fail, "password is set"},
	{"vault-config-secretless", "a password in a query", withStorage(`"postgresql" { connection_url = "postgres://db/v?password=k2"`),
		control.Fail, "contains password="},
	{"vault-config-secretless", "a password among keywords", withStorage(`"postgresql" { connection_url = "host=db password = 'k2'"`),
		control.Fail, "contains password="},
	{"vault-config-secretless", "a relative path", configured("ui = true", `seal "gcpckms" { credentials = "kms.json" }`), control.Pass, ""},
	{"vault-config-secretless", "an address for ZooKeeper", withStorage(`"zookeeper" { auth_info = "ip:192.0.2.2"`), control.Pass, ""},
	{"vault-config-secretless", "an unknown seal", configured("ui = true", `seal "safe" { combination = "1-2-3" }`),
		control.Unknown, "seal.safe is of a type"},
	{"vault-config-secretless", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"vault-config-single", "two files with different values", secondFile("ui = false"), control.Fail, "ui in /etc/vault.d/b.hcl and in"},
	{"vault-config-single", "two files with one storage each", secondFile(`storage "file" { path = "/a" }`), control.Fail, "storage in"},
	{"vault-config-single", "two files with the same value", secondFile(`ui = "1"`), control.Pass, ""},
	{"vault-config-single", "a seal and a listener in a second file", secondFile(`seal "awskms" {}
		listener "tcp" { address = "127.0.0.1:8300" }`), control.Pass, ""},
	{"vault-config-single", "a variable with the same value", serverVariable("VAULT_UI", "true"), control.Pass, ""},
	{"vault-config-single", "a variable of the other product", serverVariable("BAO_UI", "false"), control.Pass, ""},
	{"vault-config-single", "a variable with another value", serverVariable("VAULT_RAFT_PATH", "/srv"), control.Fail, "replaces storage.raft.path"},
	{"vault-config-single", "a flag", both(configured("ui = true", `log_level = "info"`), func(m *machine) {
		m.process.Arguments = append(m.process.Arguments, "-log-level", "trace")
	}), control.Fail, "-log-level replaces log_level"},
	{"vault-config-single", "a directory with one file", func(m *machine) { m.process.Arguments[2] = "-config=/etc/vault.d" }, control.Pass, ""},
	{"vault-config-single", "a setting twice", configured("ui = true", "ui = true\nui = false"), control.Fail, "ui more than once"},
	{"vault-config-single", "replaced by the environment", func(m *machine) { m.process.Environment = []string{"VAULT_API_ADDR", "VAULT_LOG_LEVEL"} }, control.Fail, "got VAULT_API_ADDR replaces api_addr,"},
	{"vault-config-single", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"process-secrets-absent", "token", withProcess(host.ProcessSummary{PID: 5, Name: "vault", Secrets: []string{"argument 2: a token"}}), control.Fail, "vault login -"},
	{"process-secrets-absent", "an unreadable command line", withProcess(host.ProcessSummary{PID: 5, Unreadable: "cmdline: too large"}),
		control.Unknown, "cmdline: too large"},
	{"process-secrets-absent", "an unreadable environment", withProcess(host.ProcessSummary{PID: 5, Unreadable: "environ: denied"}), control.Pass, ""},
	{"process-secrets-absent", "behind sudo", withProcess(host.ProcessSummary{PID: 5, Name: "sudo", InCommand: "an unseal key"}),
		control.Fail, "sudo (process 5): an unseal key"},
	{"process-secrets-absent", "denied", denied("Processes"), control.Unknown, "permission denied"},

	{"vault-leases-bounded", "a year", configured("ui = true", `max_lease_ttl = "8760h"`), control.Fail, `max_lease_ttl = "768h"`},
	{"vault-leases-bounded", "a year in one of two files", both(configured("ui = true", `max_lease_ttl = "1h"`), secondFile(`max_lease_ttl = "365d"`)),
		control.Fail, "max_lease_ttl 365d"},
	{"vault-leases-bounded", "no duration", configured("ui = true", `max_lease_ttl = "long"`), control.Unknown, "not a duration"},
	{"vault-leases-bounded", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},

	{"vault-templates-strict", "not set", configured("deny_slash_in_templated_paths = true\n", ""), control.Fail, "echo 'deny_slash_in_templated_paths = true' >> /etc/vault.d/vault.hcl"},
	{"vault-templates-strict", "a release that ignores it", ofVersion("1.21.1"), control.Fail, "# upgrade to Vault 2.0.4"},
	{"vault-templates-strict", "a release of Enterprise with the fix", ofVersion("1.20.14+ent"), control.Pass, ""},
	{"vault-templates-strict", "an unknown release", ofVersion(""), control.Unknown, "version"},
	{"vault-templates-strict", "false in one of two files", secondFile("deny_slash_in_templated_paths = false"), control.Fail, "false, true"},
	{"vault-templates-strict", "denied", deniedFile("/etc/vault.d"), control.Unknown, "permission denied"},
}

const typed = "vault login s3cret\n"

func withHomeFile(file, content string) func(*machine) {
	return func(m *machine) { m.File(file, content) }
}

func withStorage(block string) func(*machine) {
	return configured(`storage "raft" {`, "storage "+block+"\n")
}

func ofVersion(version string) func(*machine) {
	return func(m *machine) { m.listener.Health.Version = version }
}

func serverVariable(name, value string) func(*machine) {
	return func(m *machine) {
		m.process.Environment, m.process.Variables = []string{name}, map[string]string{name: value}
	}
}

func secondFile(content string) func(*machine) {
	return func(m *machine) {
		m.File("/etc/vault.d/b.hcl", content)
		m.process.Arguments[2] = "-config=/etc/vault.d"
	}
}
