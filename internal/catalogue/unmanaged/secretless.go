package unmanaged

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

var noPlainSecrets = check{
	id: "vault-config-secretless",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			const want = "no plaintext secrets"
			// Some further names stand for a secret in plugins, in headers of audit devices and in OpenBao's requests.
			names := append(backends.SecretNames(), "authorization", "credentials", "key_hex", "secret", "secret_id")
			unnamed, variables := listedSecrets(s, names)
			fix := []string{
				"# use the identity of the machine (instance profile, managed identity), or the provider's variable in an",
				"# EnvironmentFile of the unit that only root reads" + strings.TrimSuffix(": "+list(variables, ""), ": "),
				"# then replace the secret, which others may have read",
			}
			search := &resource.VaultConfig{Path: s.Paths[0], Also: s.Paths[1:], Name: "secretless", Secrets: names}
			r.resource(search, control.StageBoot, fix...)
			if len(unnamed) > 0 {
				r.fail(strings.Join(s.Paths, ", "), want, list(unnamed, ""), fix...)
			}
			r.startSecretless(s, want)
			for _, f := range s.Config.Files { // a block that a later file replaces can contain secrets too
				for _, err := range (backends.Server{Settings: f.Settings}).Unknown() {
					r.unknown(f.Path, want, fmt.Errorf("%w, nor which of its settings are secrets", err))
				}
			}
		})
	},
}

// listedSecrets looks at the settings that the table of backends lists as secrets. It returns those that a search by
// names misses, and the variables that can replace any of them.
func listedSecrets(s *Server, names []string) (unnamed, variables []string) {
	for _, f := range s.Config.Files {
		for name, values := range f.Settings.All() {
			listed, variable := backends.IsSecret(name)
			if !listed {
				continue
			}
			for _, v := range values {
				reference := secrets.IsReference(v.Text)
				// The server takes the value as it is, so a password can begin with a slash.
				password := reference && path.IsAbs(v.Text) && strings.Count(v.Text, "/") == 1
				if password || !reference && !slices.Contains(names, name[strings.LastIndexByte(name, '.')+1:]) {
					unnamed = append(unnamed, name+" is set")
				}
				if (password || !reference) && variable != "" && !slices.Contains(variables, variable) {
					variables = append(variables, variable)
				}
			}
		}
	}
	return unnamed, variables
}
