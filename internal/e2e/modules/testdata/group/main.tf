variable "up" {}

module "vault" {
  source = "./module"

  name       = "vault-prod"
  hostname   = "vault.example.net"
  node_count = 3
  clients    = ["10.99.0.1"]
  tls_secret = var.up.tls_secret
  bootstrap  = var.up.bootstrap
  restore    = var.up.restore

  threshold         = var.up.threshold
  key_holders       = var.up.key_holders
  provisioner       = var.up.provisioner
  backup_recipients = var.up.backup_recipients
}

output "vault" {
  value     = module.vault
  sensitive = true
}
