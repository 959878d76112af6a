# An autoscaling group of Vault Enterprise, with redundancy zones.
ui            = true
disable_mlock = true
api_addr      = "https://10.20.1.14:8200"
cluster_addr  = "https://10.20.1.14:8201"
license_path  = "/opt/vault/license.hclic"

plugin_directory = "/opt/vault/plugins"

storage "raft" {
  path                      = "/opt/vault/data"
  node_id                   = "i-0aa11bb22cc33dd44"
  autopilot_redundancy_zone = "eu-west-1a"

  retry_join {
    auto_join             = "provider=aws region=eu-west-1 tag_key=cluster tag_value=secrets addr_type=private_v4"
    auto_join_scheme      = "https"
    leader_ca_cert_file   = "/opt/vault/tls/ca.pem"
    leader_tls_servername = "vault.example.net"
  }
}

listener "tcp" {
  address                  = "[::]:8200"
  tls_cert_file            = "/opt/vault/tls/cert.pem"
  tls_key_file             = "/opt/vault/tls/key.pem"
  tls_disable_client_certs = true
}

seal "awskms" {
  region     = "eu-west-1"
  kms_key_id = "alias/secrets-unseal"
  endpoint   = "vpce-1.kms.eu-west-1.vpce.example.net"
}
