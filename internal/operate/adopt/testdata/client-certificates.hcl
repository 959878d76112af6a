api_addr      = "https://vault-1.example.net:8200"
cluster_addr  = "https://vault-1.example.net:8201"
disable_mlock = false
log_format    = "json"
log_file      = "/var/log/vault.log"
pid_file      = "/run/vault.pid"

listener "tcp" {
  address                            = "0.0.0.0:8200"
  tls_cert_file                      = "/etc/pki/vault.crt"
  tls_key_file                       = "/etc/pki/vault.key"
  tls_client_ca_file                 = "/etc/pki/clients.crt"
  tls_require_and_verify_client_cert = "true"
  tls_max_version                    = "tls12"
  tls_cipher_suites                  = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
}

storage "raft" { path = "/var/lib/vault" }

user_lockout "userpass" {
  lockout_threshold = "25"
  lockout_duration  = "5m"
}
