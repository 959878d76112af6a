disable_mlock = true
api_addr      = "https://${HOSTNAME}.vault-internal:8200"

listener "tcp" {
  address         = "[::]:${PORT}"
  cluster_address = "[::]:8201"
  tls_cert_file   = "/vault/tls/tls.crt"
  tls_key_file    = "/vault/tls/tls.key"
}

storage "raft" {
  path = "/vault/data"
  retry_join { auto_join = "provider=k8s label_selector=\"app=vault\" namespace=vault" }
}

service_registration "kubernetes" {}
