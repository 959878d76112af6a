package variables

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault/config"
)

// OnlyLicense is [WithoutVault], but keeps the licence, without which Vault Enterprise does not start.
func OnlyLicense(environment []string) []string { return keepOnly(environment, isLicense) }

// isLicense matches the licence and its path, by a name without its prefix.
func isLicense(name string) bool { return strings.HasPrefix("VAULT_"+name, "VAULT_LICENSE") }

// ForServer returns the environment of a temporary server with a configuration. Variables such as VAULT_RAFT_PATH would
// override that, so the server keeps only its licence and what its seal needs. Without a seal it needs no proxy either.
func ForServer(environment []string, configuration string) []string {
	seals := sealsOf(configuration)
	if len(seals) == 0 {
		return WithoutProxies(OnlyLicense(environment))
	}
	return keepOnly(environment, func(name string) bool {
		isReferenced := slices.ContainsFunc(prefixes, func(prefix string) bool {
			return strings.Contains(configuration, `"env://`+prefix+name+`"`)
		})
		isNeeded := slices.ContainsFunc(seals, func(seal *config.Block) bool { return needs(seal, name) })
		return isLicense(name) || isReferenced || isNeeded
	})
}

func sealsOf(configuration string) []*config.Block {
	settings, err := config.Parse("server.hcl", []byte(configuration))
	if err != nil {
		return nil // The server reports the mistake.
	}
	var seals []*config.Block
	for _, block := range settings.Blocks {
		if block.Kind == "seal" && block.Type != "shamir" {
			seals = append(seals, block)
		}
	}
	return seals
}

// transitSettings names the settings of a transit seal that make a variable of its client needless. A route belongs to the
// shell's address, and a namespace to the shell's token, so neither applies to those of the stanza.
var transitSettings = map[string][]string{
	"ADDR":            {"address"},
	"AGENT_ADDR":      {"address"},
	"PROXY_ADDR":      {"address"},
	"HTTP_PROXY":      {"address"},
	"HEADERS":         {"address"},
	"SKIP_VERIFY":     {"address", "tls_skip_verify"},
	"TLS_SERVER_NAME": {"address", "tls_server_name"},
	"TOKEN":           {"token"},
	"NAMESPACE":       {"token", "namespace"},
	"CACERT":          {"tls_ca_cert", "tls_ca_path"},
	"CACERT_BYTES":    {"tls_ca_cert", "tls_ca_path"},
	"CAPATH":          {"tls_ca_cert", "tls_ca_path"},
	"CLIENT_CERT":     {"tls_client_cert"},
	"CLIENT_KEY":      {"tls_client_key"},
}

// needs reports whether a variable is named after a seal, or supplies what its stanza leaves out.
func needs(seal *config.Block, name string) bool {
	if seal.Type == "pkcs11" {
		return strings.HasPrefix(name, "HSM_")
	}
	settings, isOfClient := transitSettings[name]
	if seal.Type == "transit" && isOfClient {
		return !slices.ContainsFunc(settings, func(setting string) bool { return len(seal.Texts(setting)) > 0 })
	}
	return strings.HasPrefix(name, strings.ToUpper(seal.Type)+"_")
}
