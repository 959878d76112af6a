# strongroom-certificate: a node renews its certificate.
path "strongroom-pki/sign/strongroom-node" {
  capabilities = ["update"]
  allowed_parameters = {
    "csr"                     = []
    "ttl"                     = []
    "remove_roots_from_chain" = []
  }
}
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
