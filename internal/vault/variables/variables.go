// Package variables decides which environment variables of Vault and OpenBao a program may inherit from the user's shell,
// which may be logged in to another cluster. An environment is a list of NAME=VALUE.
package variables

import (
	"slices"
	"strings"
)

var prefixes = []string{"VAULT_", "BAO_"}

// OfConnection returns the names of the variables that say where a client connects, and with which credentials.
func OfConnection() []string {
	var names []string
	for _, name := range []string{"ADDR", "AGENT_ADDR", "TOKEN", "NAMESPACE", "CACERT", "CACERT_BYTES", "CAPATH",
		"CLIENT_CERT", "CLIENT_KEY", "TLS_SERVER_NAME", "SKIP_VERIFY", "PROXY_ADDR", "HTTP_PROXY", "HEADERS", "MFA"} {
		for _, prefix := range prefixes {
			names = append(names, prefix+name)
		}
	}
	return names
}

// WithoutVault returns an environment without any variable of Vault or OpenBao.
func WithoutVault(environment []string) []string {
	return keepOnly(environment, func(string) bool { return false })
}

// WithoutConnection returns an environment without the variables of [OfConnection].
func WithoutConnection(environment []string) []string {
	return keepOnly(environment, func(name string) bool { return !slices.Contains(OfConnection(), prefixes[0]+name) })
}

// Tokens returns only the variables that contain a client's token.
func Tokens(environment []string) []string {
	return slices.DeleteFunc(slices.Clone(environment), func(variable string) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return nameOf(variable) == prefix+"TOKEN" })
	})
}

// WithoutProxies returns an environment without HTTPS_PROXY and its like.
func WithoutProxies(environment []string) []string {
	return slices.DeleteFunc(slices.Clone(environment), func(variable string) bool {
		return strings.HasSuffix(nameOf(variable), "_PROXY")
	})
}

// keepOnly removes the variables of Vault and OpenBao, except those whose name after the prefix is wanted.
func keepOnly(environment []string, wanted func(name string) bool) []string {
	kept := []string{} // With nil, a command would inherit everything.
	for _, variable := range environment {
		unwanted := slices.ContainsFunc(prefixes, func(prefix string) bool {
			name, found := strings.CutPrefix(nameOf(variable), prefix)
			return found && !wanted(name)
		})
		if !unwanted {
			kept = append(kept, variable)
		}
	}
	return kept
}

// nameOf returns upper case, because Windows ignores the case, and a proxy has both spellings.
func nameOf(variable string) string {
	name, _, _ := strings.Cut(variable, "=")
	return strings.ToUpper(name)
}
