# These values stand in for those of the first apply, so that up can check node.hcl before it creates anything.

tls_secret = "https://sample.vault.azure.net/secrets/tls"

cloud = {
  auth           = "azure"
  auto_join      = "provider=azure resource_group=sample vm_scale_set=sample"
  peers          = ["192.0.2.0/24"]
  load_balancers = ["192.0.2.0/24"]
  store          = { type = "azblob", options = { account = "sample", container = "backup" } }
  secrets        = { type = "azure_key_vault", prefix = "sample-", options = { vault_name = "sample" } }
  max_bytes      = 49152

  blocks = <<-EOT
    seal "azurekeyvault" {
      tenant_id  = "00000000-0000-0000-0000-000000000000"
      vault_name = "sample"
      key_name   = "seal"
    }

    retire "azure" {}
  EOT
}
