# One Vault or OpenBao cluster behind a load balancer. README.md describes the module.

data "azurerm_client_config" "current" {}

data "azurerm_resource_group" "cluster" {
  name = var.resource_group
}

data "azurerm_subnet" "node" {
  name                 = var.subnet.name
  virtual_network_name = var.subnet.virtual_network_name
  resource_group_name  = var.subnet.resource_group_name
}

locals {
  location = data.azurerm_resource_group.cluster.location
  networks = [for prefix in data.azurerm_subnet.node.address_prefixes : prefix if !strcontains(prefix, ":")]
  unique   = substr(sha256(data.azurerm_resource_group.cluster.id), 0, 4) # some names must be unique in all of Azure

  # A machine with several managed identities gets a token only if the request names one.
  client_id = azurerm_user_assigned_identity.node.client_id
  selector  = var.select_identity ? { client_id = local.client_id } : {}

  auto_join = concat(
    ["provider=azure", "resource_group=${var.resource_group}", "vm_scale_set=${var.name}"],
    [for key, value in local.selector : "${key}=${value}"],
  )
  store = { account = azurerm_storage_account.backup.name, container = azurerm_storage_container.backup.name }

  node_config = var.select_identity ? replace(
    module.node_config.text, "/(${local.secret_url}(?:/\\w+)?)\"/", "$1?client_id=${local.client_id}\"",
  ) : module.node_config.text
}

module "node_config" {
  source = "../node-config"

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

  hide_uninitialised = coalesce(var.hide_uninitialised, can(time_sleep.permissions.triggers["hide_uninitialised"]))

  cloud = {
    auth           = "azure"
    auth_options   = local.selector
    auto_join      = join(" ", local.auto_join)
    peers          = local.networks
    load_balancers = ["168.63.129.16"]
    store          = { type = "azblob", options = merge(local.store, local.selector) }
    max_bytes      = 49152 # 64 KiB in base64

    secrets = {
      type    = "azure_key_vault"
      prefix  = "${var.name}-"
      options = merge({ vault_name = azurerm_key_vault.cluster.name }, local.selector)
    }

    blocks = <<-EOT
      seal "azurekeyvault" {
        tenant_id  = "${data.azurerm_client_config.current.tenant_id}"
        vault_name = "${local.key.vault}"
        key_name   = "${local.key.name}"${var.select_identity ? "\n  client_id  = \"${local.client_id}\"" : ""}
      }

      retire "azure" {}
    EOT
  }
}

# Refuses every plan that would destroy or replace something without which the cluster or its data is lost. The
# protection is a resource of its own, so that `terraform state rm` can lift it without a change to this module.
resource "terraform_data" "guard" {
  for_each = merge(
    {
      group    = azapi_resource.nodes.id
      identity = azurerm_user_assigned_identity.node.id
      key      = local.key_id
      shares   = azurerm_key_vault.cluster.id
      network  = data.azurerm_subnet.node.id
      zones    = join(",", var.zones)
    },
    # A scale set that shrinks deletes machines of its own choice, all at once.
    { for i in range(module.node_config.size) : "node-${i + 1}" => null },
  )
  triggers_replace = each.value

  lifecycle {
    prevent_destroy = true
  }
}
