ui                   = true
raw_storage_endpoint = true
log_level            = "trace"
api_addr             = "http://127.0.0.1:8200"

storage "file" { path = "/vault/file" }

listener "tcp" {
  address     = "0.0.0.0:8200"
  tls_disable = "true"
  telemetry { unauthenticated_metrics_access = true }
}

listener "unix" { address = "/run/vault.sock" }
