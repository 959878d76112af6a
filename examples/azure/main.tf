# A Vault cluster on Azure. README.md says what to do first, and ../../modules/azure describes the variables.

provider "azurerm" {
  subscription_id = var.subscription_id
  features {}

  resource_providers_to_register = [
    "Microsoft.Compute", "Microsoft.KeyVault", "Microsoft.ManagedIdentity", "Microsoft.Network", "Microsoft.Storage",
  ]
}

provider "azapi" {
  subscription_id = var.subscription_id
}

module "vault" {
  source = "../../modules/azure"

  client_port        = var.client_port
  dns_record         = var.dns_record
  encryption_at_host = var.encryption_at_host
  existing_key       = var.existing_key
  identity_ids       = var.identity_ids
  image_id           = var.image_id
  resource_group     = var.resource_group
  secure_boot        = var.secure_boot
  select_identity    = var.select_identity
  subnet             = var.subnet
  tags               = var.tags
  vm_size            = var.vm_size
  zones              = var.zones

  admins              = var.admins
  backup              = var.backup
  backup_recipients   = var.backup_recipients
  bootstrap           = var.bootstrap
  break_glass         = var.break_glass
  ca                  = var.ca
  clients             = var.clients
  cluster_issuer      = var.cluster_issuer
  data_disk_size      = var.data_disk_size
  disk_size           = var.disk_size
  egress              = var.egress
  extra_config        = var.extra_config
  hide_uninitialised  = var.hide_uninitialised
  hostname            = var.hostname
  keep_shares_on_node = var.keep_shares_on_node
  key_holders         = var.key_holders
  log_receivers       = var.log_receivers
  monitoring          = var.monitoring
  name                = var.name
  node_count          = var.node_count
  operator_ca         = var.operator_ca
  operator_revoked    = var.operator_revoked
  operators           = var.operators
  pki                 = var.pki
  pki_address         = var.pki_address
  provisioner         = var.provisioner
  replaces            = var.replaces
  restore             = var.restore
  strict_egress       = var.strict_egress
  threshold           = var.threshold
  tls_secret          = var.tls_secret
}
