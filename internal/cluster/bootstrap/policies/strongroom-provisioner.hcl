# strongroom-provisioner: sets up engines, auth methods and policies.
path "sys/*" { capabilities = ["deny"] }
path "sys/mounts" { capabilities = ["read"] }
path "sys/mounts/*" { capabilities = ["create", "read", "update", "delete"] }
path "sys/auth" { capabilities = ["read"] }
path "sys/auth/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/policies/acl" { capabilities = ["list"] }
path "sys/policies/acl/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "sys/policies/password/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "auth/*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }
path "identity/group*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "identity/*" { capabilities = ["deny"] }

# The settings of engines, which a tool such as Terraform reads back. Strongroom repeats these rules for mounts with up to
# four path segments, and adds rules that keep them from matching the secrets of a KV engine of version 2. None may end
# in "*", which would match all secrets of such an engine at a path like team/config.
path "+/config" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/config/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/role/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/role/+/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/roles/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/static-role/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/static-role/+/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/static-roles/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/roleset/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/static-account/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/library/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/issuer/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/key/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/keys/+" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/keys/+/config" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "+/issuers/" { capabilities = ["list"] }
path "+/keys/generate/internal" { capabilities = ["update"] }
path "+/rotate-root" { capabilities = ["update"] }
path "+/rotate-root/+" { capabilities = ["update"] }
path "+/root/generate/internal" { capabilities = ["update"] }
path "+/root/rotate/internal" { capabilities = ["update"] }
path "+/root/sign-intermediate" { capabilities = ["update"] }
path "+/intermediate/generate/internal" { capabilities = ["update"] }
path "+/intermediate/set-signed" { capabilities = ["update"] }
path "+/issuers/generate/+/internal" { capabilities = ["update"] }
path "+/issuer/+/sign-intermediate" { capabilities = ["update"] }

# Its own token, and children with the same policy, such as Terraform creates.
path "auth/token/*" { capabilities = ["deny"] }
path "auth/token/create" { capabilities = ["update"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
path "sys/auth/token/*" { capabilities = ["read", "sudo"] }
path "sys/mounts/auth/token/*" { capabilities = ["read"] }

# The auth method with which agents, backups and administrators log in, and the engine with the lock for removals.
path "sys/auth/cert" { capabilities = ["read", "sudo"] }
path "sys/auth/cert/*" { capabilities = ["read", "sudo"] }
path "sys/mounts/auth/cert" { capabilities = ["read"] }
path "sys/mounts/auth/cert/*" { capabilities = ["read"] }
path "auth/cert/*" { capabilities = ["read", "list"] }
path "sys/mounts/strongroom" { capabilities = ["read"] }
path "sys/mounts/strongroom/*" { capabilities = ["read"] }
path "strongroom/*" { capabilities = ["deny"] }
path "sys/remount" {
  capabilities = ["update", "sudo"]
  denied_parameters = {
    "from" = ["auth/cert", "auth/cert/*", "strongroom", "strongroom/*", "strongroom-pki", "strongroom-pki/*", "/*"]
  }
}
path "sys/remount/status/+" { capabilities = ["read"] }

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
