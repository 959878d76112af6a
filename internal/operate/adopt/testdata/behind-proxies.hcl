cluster_name  = "edge"
api_addr      = "https://192.168.7.21:8200"
cluster_addr  = "https://192.168.7.21:8201"
disable_mlock = true

listener "tcp" {
  address       = "192.168.7.21:8200"
  tls_cert_file = "/etc/vault/tls.crt"
  tls_key_file  = "/etc/vault/tls.key"

  proxy_protocol_behavior            = "allow_authorized"
  proxy_protocol_authorized_addrs    = "192.168.1.10, 192.168.1.11"
  x_forwarded_for_authorized_addrs   = ["192.168.2.0/24"]
  x_forwarded_for_reject_not_present = true

  max_request_size     = 536870912
  max_request_duration = "3m"
  http_read_timeout    = "45s"

  custom_response_headers {
    "default" = {
      "Content-Security-Policy" = ["default-src 'self'"]
      "X-Note"                  = ["costs ${price} or %{more}", "a \"quoted\" \\ word"]
    }
    "4xx" = { "X-Retry" = ["0"] }
  }
}

storage "raft" {
  path = "/srv/vault"
  retry_join { leader_api_addr = "https://192.168.7.22:8200" }
  retry_join { leader_api_addr = "https://192.168.7.23:8200/" }
}
