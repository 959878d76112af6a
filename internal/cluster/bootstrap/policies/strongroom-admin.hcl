# strongroom-admin: everything, except what the rules after the first one take away.
path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }

# What needs the key holders, hides requests, or copies or replaces all data.
path "sys/audit" { capabilities = ["read", "sudo"] }
path "sys/audit/*" { capabilities = ["deny"] }
path "sys/raw" { capabilities = ["deny"] }
path "sys/raw/*" { capabilities = ["deny"] }
path "sys/generate-root*" { capabilities = ["deny"] }
path "sys/rekey*" { capabilities = ["deny"] }
path "sys/rotate/root*" { capabilities = ["deny"] }
path "sys/rotate/recovery*" { capabilities = ["deny"] }
path "sys/storage/raft/snapshot*" { capabilities = ["deny"] }
path "sys/replication/*" { capabilities = ["read"] }

# The auth method with which agents, backups and administrators log in. Only its role for rollouts may be changed.
path "sys/auth/cert" { capabilities = ["read", "sudo"] }
path "sys/auth/cert/*" { capabilities = ["read", "sudo"] }
path "sys/mounts/auth/cert" { capabilities = ["read"] }
path "sys/mounts/auth/cert/*" { capabilities = ["read"] }
path "auth/cert/*" { capabilities = ["read", "list"] }
path "auth/cert/certs/rollout" { capabilities = ["create", "read", "update", "delete"] }
path "sys/plugins/catalog/cert" { capabilities = ["read", "sudo"] }
path "sys/plugins/catalog/auth/cert" { capabilities = ["read", "sudo"] }
path "sys/plugins/pins/auth/cert" { capabilities = ["read"] }
path "sys/remount" {
  capabilities = ["update", "sudo"]
  denied_parameters = {
    "from" = ["auth/cert", "auth/cert/*", "strongroom", "strongroom/*", "strongroom-pki", "strongroom-pki/*", "/*"]
  }
}
path "sys/quotas/rate-limit/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
  denied_parameters = {
    "path" = ["auth/cert", "auth/cert/*", "/*"]
  }
}
path "identity/mfa/login-enforcement/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
  # The server removes the spaces around a value only after it has applied these rules.
  denied_parameters = {
    "auth_method_types"     = ["*cert*"]
    "auth_method_accessors" = ["*auth_cert_*"]
  }
  # OpenBao, and Vault before 1.21, compare a list as a whole, so a list would get past the rules above. They accept
  # any single value ("**"), and only the lists that stand here.
  allowed_parameters = {
    "auth_method_types"     = ["**", [], ["jwt"], ["ldap"], ["oidc"], ["okta"], ["radius"], ["userpass"]]
    "auth_method_accessors" = ["**", []]
    "*"                     = []
  }
}
# Each login belongs to an entity, by an alias. A disabled entity cannot log in; a deleted entity or alias is created again.
path "identity/entity*" {
  capabilities = ["create", "read", "update", "delete", "list"]
  allowed_parameters = {
    "disabled" = [false, "false"]
    "*"        = []
  }
}

# The engine with the lock for removals and the record of a rollout.
path "sys/mounts/strongroom" { capabilities = ["read"] }
path "sys/mounts/strongroom/*" { capabilities = ["read"] }
path "strongroom/*" { capabilities = ["read", "list"] }
path "strongroom/data/retire" { capabilities = ["create", "read", "update"] }
path "strongroom/data/rollout" { capabilities = ["create", "read", "update"] }
path "strongroom/data/up" { capabilities = ["create", "read", "update"] }

# The engine that issues the certificates of the nodes. Whoever can use it can log in as a node, and read snapshots.
path "sys/mounts/strongroom-pki" { capabilities = ["read"] }
path "sys/mounts/strongroom-pki/*" { capabilities = ["read"] }
path "strongroom-pki/*" { capabilities = ["read", "list"] }

# The server ignores a slash in front of the name of a mount.
path "sys/auth//*" { capabilities = ["deny"] }
path "sys/mounts//*" { capabilities = ["deny"] }

# The policies of Strongroom. The server trims a name and converts it to lower case after it has checked the path, so the
# other spellings need rules too.
path "sys/policies/acl/strongroom-*" { capabilities = ["read"] }
path "sys/policies/acl/S*" { capabilities = ["read"] }
path "sys/policies/acl/sT*" { capabilities = ["read"] }
path "sys/policies/acl/stR*" { capabilities = ["read"] }
path "sys/policies/acl/strO*" { capabilities = ["read"] }
path "sys/policies/acl/stroN*" { capabilities = ["read"] }
path "sys/policies/acl/stronG*" { capabilities = ["read"] }
path "sys/policies/acl/strongR*" { capabilities = ["read"] }
path "sys/policies/acl/strongrO*" { capabilities = ["read"] }
path "sys/policies/acl/strongroO*" { capabilities = ["read"] }
path "sys/policies/acl/strongrooM*" { capabilities = ["read"] }
path "sys/policies/acl/ *" { capabilities = ["deny"] }
path "sys/policies/acl//*" { capabilities = ["deny"] }
path "sys/policies/acl/.*" { capabilities = ["deny"] }
path "sys/policy/strongroom-*" { capabilities = ["read"] }
path "sys/policy/S*" { capabilities = ["read"] }
path "sys/policy/sT*" { capabilities = ["read"] }
path "sys/policy/stR*" { capabilities = ["read"] }
path "sys/policy/strO*" { capabilities = ["read"] }
path "sys/policy/stroN*" { capabilities = ["read"] }
path "sys/policy/stronG*" { capabilities = ["read"] }
path "sys/policy/strongR*" { capabilities = ["read"] }
path "sys/policy/strongrO*" { capabilities = ["read"] }
path "sys/policy/strongroO*" { capabilities = ["read"] }
path "sys/policy/strongrooM*" { capabilities = ["read"] }
path "sys/policy/ *" { capabilities = ["deny"] }
path "sys/policy//*" { capabilities = ["deny"] }
path "sys/policy/.*" { capabilities = ["deny"] }
