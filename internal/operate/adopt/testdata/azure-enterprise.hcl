ui                          = true
disable_mlock               = true
disable_performance_standby = true
license_path                = "/opt/vault/license.hclic"
api_addr                    = "https://{{ GetInterfaceIP \"eth0\" }}:8200"
cluster_addr                = "https://{{ GetInterfaceIP \"eth0\" }}:8201"

storage "raft" {
  path = "/opt/vault/data"
  retry_join {
    auto_join = "provider=azure subscription_id=11111111-2222-3333-4444-555555555555 resource_group=secrets vm_scale_set=vault client_id=app secret_access_key=SECRET-azure"
  }
}

listener "tcp" {
  address            = "0.0.0.0:8200"
  tls_disable        = "false"
  tls_cert_file      = "/opt/vault/tls/cert.pem"
  tls_key_file       = "/opt/vault/tls/key.pem"
  tls_client_ca_file = "/opt/vault/tls/ca.pem"
}

# The tenant comes from the managed identity.
seal "azurekeyvault" {
  vault_name = "secrets-prod"
  key_name   = "unseal"
}
