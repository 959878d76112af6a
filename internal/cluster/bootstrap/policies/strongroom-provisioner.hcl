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

# The settings of engines. Most cannot be read, because a KV engine of version 1 may have a secret at these paths.
path "+/config" { capabilities = ["create", "update", "delete", "list"] }
path "+/config/*" { capabilities = ["create", "update", "delete", "list"] }
path "+/role/*" { capabilities = ["create", "update", "delete", "list"] }
path "+/roles/*" { capabilities = ["create", "update", "delete", "list"] }
path "+/static-role/*" { capabilities = ["create", "update", "delete", "list"] }
path "+/static-roles/*" { capabilities = ["create", "update", "delete", "list"] }
path "+/keys/+" { capabilities = ["create", "update", "delete", "list"] }
path "+/keys/+/config" { capabilities = ["create", "update", "delete", "list"] }
path "+/rotate-root" { capabilities = ["update"] }
path "+/rotate-root/+" { capabilities = ["update"] }
path "+/root/generate/internal" { capabilities = ["update"] }
path "+/root/sign-intermediate" { capabilities = ["update"] }
path "+/intermediate/generate/internal" { capabilities = ["update"] }
path "+/issuers/generate/+/internal" { capabilities = ["update"] }
path "+/issuer/+/sign-intermediate" { capabilities = ["update"] }
path "+/intermediate/set-signed" { capabilities = ["update"] }

# The settings that a tool such as Terraform reads back: roles, a PKI, and the transit engine at its default path.
path "+/roles/+" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/issuer/+" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/config/acme" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/config/auto-tidy" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/config/cluster" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/config/crl" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/config/issuers" { capabilities = ["create", "read", "update", "delete", "list"] }
path "+/config/urls" { capabilities = ["create", "read", "update", "delete", "list"] }
path "transit/keys/+" { capabilities = ["create", "read", "update", "delete", "list"] }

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
