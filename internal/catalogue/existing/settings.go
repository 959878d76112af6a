package existing

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/vault/config"
)

var noPlainSecrets = check{
	id: "config-secretless",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			r.resource(&resource.VaultConfig{Path: s.Paths[0], Also: s.Paths[1:], Name: "secretless", Secrets: secretNames}, control.StageBoot,
				"# use the identity of the machine (instance profile, managed identity), or the provider's variable in an EnvironmentFile of the unit that only root reads;",
				"# then replace the secret, which others may have read")
		})
	},
}

// secretNames are settings of which the value is a secret.
var secretNames = []string{
	"access_key", "access_key_id", "access_key_secret", "api_key", "api_token", "auth_token", "circonus_api_token", "client_secret", "credentials", "current_key", "key_hex", "leader_client_key",
	"password", "pin", "previous_key", "secret", "secret_access_key", "secret_id", "secret_key", "session_token", "token",
}

// overrides are the environment variables that replace a setting of the configuration, without their prefix VAULT_ or BAO_.
var overrides = map[string]string{
	"ADVERTISE_ADDR": "api_addr", "API_ADDR": "api_addr", "CLUSTER_ADDR": "cluster_addr", "DISABLE_MLOCK": "disable_mlock", "LOG_FORMAT": "log_format", "LOG_LEVEL": "log_level",
	"RAFT_NODE_ID": "storage.raft.node_id", "RAFT_PATH": "storage.raft.path", "REDIRECT_ADDR": "api_addr", "UI": "ui",
}

var oneConfiguration = check{
	id: "config-deterministic",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			files := s.configFiles()
			r.hold(len(files) == 1, "configuration", "one file", strings.Join(files, ", "), "# merge the files into one, and start the server with -config=FILE")
			for _, f := range s.Config.Files {
				if len(f.Settings.Twice) > 0 {
					r.fail(f.Path, "each setting once", strings.Join(f.Settings.Twice, ", ")+" more than once", "# delete all but one of each")
				}
			}
			var replaced []string
			for _, variable := range s.Process.Environment {
				prefix, name, _ := strings.Cut(variable, "_")
				if setting := overrides[name]; (prefix == "VAULT" || prefix == "BAO") && setting != "" && s.Setting(setting) != "" {
					replaced = append(replaced, variable)
				}
			}
			r.hold(len(replaced) == 0, "environment of "+s.String(), "no variables that replace settings of the file", list(replaced, "none"),
				"# remove them from the unit and its environment files, or the settings from the configuration")
		})
	},
}

var shortLeases = check{
	id: "leases-short",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			for _, name := range []string{"default_lease_ttl", "max_lease_ttl"} {
				value := cmp.Or(s.Setting(name), "768h")
				seconds, ok := config.Amount(value)
				r.hold(ok && seconds <= 768*3600, name, "768h or less", value, append(s.set("", fmt.Sprintf("%s = \"768h\"", name)), s.restart())...)
			}
		})
	},
}

var strictTemplates = check{
	id: "policy-templates-strict",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			const name = "deny_slash_in_templated_paths"
			if s.Product.ID == "openbao" {
				r.notApplicable(name, "OpenBao always denies them since 2.6")
				return
			}
			value := s.Setting(name)
			r.hold(isTrue(value), name, "true", cmp.Or(value, "not set"), append(s.set("", name+" = true"), s.restart())...)
		})
	},
}
