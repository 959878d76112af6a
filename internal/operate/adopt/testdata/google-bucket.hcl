api_addr     = "https://203.0.113.20:8200"
cluster_addr = "https://10.128.0.9:8201"
log_level    = "WARN"
ui           = true

storage "gcs" {
  bucket     = "secrets-data"
  ha_enabled = "true"
}

seal "gcpckms" {
  project    = "secrets-prod"
  region     = "europe-west3"
  key_ring   = "vault"
  crypto_key = "unseal"
}

listener "tcp" {
  address     = "127.0.0.1:8200"
  tls_disable = 1
}
listener "tcp" {
  address       = "203.0.113.20:8200"
  tls_cert_file = "/etc/vault.d/tls/vault.crt"
  tls_key_file  = "/etc/vault.d/tls/vault.key"
}
listener "tcp" {
  address       = "10.128.0.9:8200"
  tls_cert_file = "/etc/vault.d/tls/vault.crt"
  tls_key_file  = "/etc/vault.d/tls/vault.key"
}

telemetry {
  statsd_address   = "127.0.0.1:8125"
  disable_hostname = true
}
