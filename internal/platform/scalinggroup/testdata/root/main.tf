variable "up" {}

module "vault" {
  source = "./module"

  name       = "prod"
  hostname   = "vault.example.net"
  node_count = 3
  network    = "first"
  tls_secret = var.up.tls_secret
  bootstrap  = var.up.bootstrap
  restore    = var.up.restore
}

output "vault" {
  value     = module.vault
  sensitive = true
}
