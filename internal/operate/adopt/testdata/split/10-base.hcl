storage "raft" { path = "/data" }
api_addr = "https://10.0.0.8:8200"
max_lease_ttl = "2160h"
log_level = "error"
