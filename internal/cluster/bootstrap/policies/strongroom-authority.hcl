# strongroom-authority: the holder of the root CA's key replaces the intermediate CA of the nodes.
path "strongroom-pki/intermediate/generate/internal" { capabilities = ["update"] }
path "strongroom-pki/intermediate/set-signed" { capabilities = ["update"] }
path "strongroom-pki/issuer/+" { capabilities = ["read", "update"] }
path "strongroom-pki/config/issuers" { capabilities = ["read", "update"] }
path "strongroom-pki/roles/strongroom-node" { capabilities = ["create", "read", "update"] }
# No login for people may accept the name of a node.
path "auth/cert/certs*" { capabilities = ["read", "list"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
