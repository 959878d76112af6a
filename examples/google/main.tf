# A Vault cluster on Google Cloud. README.md says what to do first, and ../../modules/google describes the variables.

provider "google" {
  project = var.project
  region  = var.region
}

module "vault" {
  source = "../../modules/google"

  bucket_name      = var.bucket_name
  client_port      = var.client_port
  disk_type        = var.disk_type
  dns_record       = var.dns_record
  existing_key     = var.existing_key
  force_destroy    = var.force_destroy
  image            = var.image
  labels           = var.labels
  machine_type     = var.machine_type
  network_project  = var.network_project
  network_tags     = var.network_tags
  project          = var.project
  proxy_subnetwork = var.proxy_subnetwork
  region           = var.region
  secure_boot      = var.secure_boot
  subnetwork       = var.subnetwork
  zones            = var.zones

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
