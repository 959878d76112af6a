cluster_name = "bao"
api_addr     = "https://172.16.0.3:8200"
cluster_addr = "https://172.16.0.3:8201"

listener "tcp" { address = "172.16.0.3:8200" }
storage "raft" { path = "/openbao/data" }

seal "static" {
  current_key_id = "2026-1"
  current_key    = "SECRET-static"
}

audit "file" "to-disk" {
  options {
    file_path     = "/openbao/logs/audit.log"
    hmac_accessor = "false"
  }
}
