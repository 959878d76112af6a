UI            = "1"
disable_mlock = true
cluster_name  = "Prod Cluster (EU)"
api_addr      = "https://admin:SECRET-url@10.0.0.8:8200"
log_levl      = "SECRET-unknown"

listener "tcp" {
  address         = "0.0.0.0:8200"
  tls_min_version = "tls10"
}

storage "raft" {
  path    = "/data"
  Node_ID = "a"
}

telemetry {
  circonus_api_token = "SECRET-circonus"
}

auto_auth {
  method "approle" { secret_id = "SECRET-agent" }
}
