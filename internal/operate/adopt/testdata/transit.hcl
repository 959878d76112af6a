cluster_name  = "east"
api_addr      = "https://10.1.0.5:9200"
disable_mlock = true
max_lease_ttl = "12h"

listener "tcp" {
  address       = "0.0.0.0:9200"
  tls_cert_file = "/tls/cert"
  tls_key_file  = "/tls/key"
}

storage "raft" { path = "/data" }

seal "transit" {
  address         = "https://10.3.0.9:8200/"
  token           = "SECRET-transit"
  key_name        = "un\"seal-${env}"
  mount_path      = "transit/"
  namespace       = "ops/"
  disable_renewal = "false"
  tls_ca_cert     = "/tls/unseal-ca"
  tls_server_name = "unseal.example.net"
  tls_skip_verify = "true"
}
