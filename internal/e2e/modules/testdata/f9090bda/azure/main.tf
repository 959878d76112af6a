# Three nodes of one Vault cluster behind a load balancer. README.md says what to do first.

terraform {
  required_version = ">= 1.5"

  required_providers {
    azurerm = {
      source  = "hashicorp/azurerm"
      version = "~> 4.55"
    }
    azapi = {
      source  = "Azure/azapi"
      version = "~> 2.0"
    }
    time = {
      source  = "hashicorp/time"
      version = "~> 0.13"
    }
  }
}

provider "azurerm" {
  subscription_id = var.subscription_id
  features {}
}

provider "azapi" {
  subscription_id = var.subscription_id
}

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
  networks = data.azurerm_subnet.node.address_prefixes
  unique   = substr(sha256(data.azurerm_resource_group.cluster.id), 0, 4) # some names must be unique in all of Azure
}

# --- The nodes ---

# By azapi, because azurerm requires an administrator, whom these images do not have.
resource "azapi_resource" "nodes" {
  type      = "Microsoft.Compute/virtualMachineScaleSets@2024-11-01"
  parent_id = data.azurerm_resource_group.cluster.id
  name      = var.name
  location  = local.location

  identity {
    type         = "UserAssigned"
    identity_ids = [azurerm_user_assigned_identity.node.id]
  }

  body = {
    sku   = { name = var.vm_size, capacity = 3 }
    zones = ["1", "2", "3"]

    properties = {
      orchestrationMode = "Uniform"
      overprovision     = false
      # A new model is for new machines. `imagebuild rollout` replaces the others one by one.
      upgradePolicy = { mode = "Manual" }
      # No automaticRepairsPolicy: it would destroy sealed nodes, with their data.

      virtualMachineProfile = {
        userData = base64encode(templatefile("${path.module}/node.hcl.tftpl", {
          name              = var.name
          resource_group    = var.resource_group
          hostname          = var.hostname
          pki_address       = var.pki_address
          tenant_id         = data.azurerm_client_config.current.tenant_id
          vault_name        = azurerm_key_vault.cluster.name
          key_name          = azurerm_key_vault_key.seal.name
          account           = azurerm_storage_account.backup.name
          container         = azurerm_storage_container.backup.name
          clients           = var.clients
          monitoring        = var.monitoring
          networks          = local.networks
          backup_recipients = var.backup_recipients
          key_holders       = var.key_holders
          threshold         = var.threshold
          provisioner       = var.provisioner
          admins            = var.admins
          break_glass       = var.break_glass
        }))

        securityProfile = {
          securityType     = "TrustedLaunch"
          encryptionAtHost = true
          uefiSettings     = { vTpmEnabled = true, secureBootEnabled = false } # true for an image with secure_boot
        }

        storageProfile = {
          imageReference = { id = var.image_id }
          # One disk: the first boot makes the partitions for data and audit log on it.
          osDisk = {
            osType       = "Linux"
            createOption = "FromImage"
            caching      = "ReadOnly"
            diskSizeGB   = var.disk_size
            managedDisk  = { storageAccountType = "Premium_LRS" }
          }
        }

        networkProfile = {
          networkInterfaceConfigurations = [{
            name = "node"
            properties = {
              primary              = true
              networkSecurityGroup = { id = azurerm_network_security_group.node.id }
              ipConfigurations = [{
                name = "node"
                properties = {
                  primary                         = true
                  subnet                          = { id = data.azurerm_subnet.node.id }
                  loadBalancerBackendAddressPools = [{ id = azurerm_lb_backend_address_pool.api.id }]
                }
              }]
            }
          }]
        }

        # Time for a node to leave the cluster: the retire block of node.hcl.
        scheduledEventsProfile = {
          terminateNotificationProfile = { enable = true, notBeforeTimeout = "PT15M" }
        }

        diagnosticsProfile = {
          bootDiagnostics = { enabled = true } # the console
        }
      }
    }
  }

  depends_on = [azurerm_lb_rule.api, time_sleep.permissions]
}

# --- What they may do ---

resource "azurerm_user_assigned_identity" "node" {
  name                = var.name
  resource_group_name = var.resource_group
  location            = local.location
}

resource "azurerm_role_definition" "node" {
  name  = "Nodes of ${var.name}"
  scope = data.azurerm_resource_group.cluster.id

  permissions {
    # auto_join
    actions = ["Microsoft.Compute/virtualMachineScaleSets/networkInterfaces/read"]

    # first start
    data_actions = [
      "Microsoft.KeyVault/vaults/secrets/getSecret/action",
      "Microsoft.KeyVault/vaults/secrets/setSecret/action",
    ]
  }
}

resource "azurerm_role_assignment" "node" {
  scope              = data.azurerm_resource_group.cluster.id
  role_definition_id = azurerm_role_definition.node.role_definition_resource_id
  principal_id       = azurerm_user_assigned_identity.node.principal_id
}

resource "azurerm_role_assignment" "seal" {
  scope                = azurerm_key_vault_key.seal.resource_versionless_id
  role_definition_name = "Key Vault Crypto Service Encryption User"
  principal_id         = azurerm_user_assigned_identity.node.principal_id
}

resource "azurerm_role_assignment" "backup" {
  scope                = azurerm_storage_account.backup.id
  role_definition_name = "Storage Blob Data Contributor"
  principal_id         = azurerm_user_assigned_identity.node.principal_id
}

# Until the permissions hold everywhere. A server that may not use its seal's key gives up after three attempts.
resource "time_sleep" "permissions" {
  create_duration = "10m"

  depends_on = [
    azurerm_role_assignment.backup,
    azurerm_role_assignment.node,
    azurerm_role_assignment.seal,
  ]
}

# --- Seal, shares of the recovery key, backups ---

resource "azurerm_key_vault" "cluster" {
  name                       = "${var.name}-${local.unique}"
  resource_group_name        = var.resource_group
  location                   = local.location
  tenant_id                  = data.azurerm_client_config.current.tenant_id
  sku_name                   = "standard"
  rbac_authorization_enabled = true
  purge_protection_enabled   = true
}

# Whoever runs Terraform makes the key.
resource "azurerm_role_assignment" "operator" {
  scope                = azurerm_key_vault.cluster.id
  role_definition_name = "Key Vault Crypto Officer"
  principal_id         = data.azurerm_client_config.current.object_id
}

resource "time_sleep" "operator" {
  create_duration = "5m"
  depends_on      = [azurerm_role_assignment.operator]
}

# Whoever may use this key can add a node to the cluster. Without it neither the nodes nor the backups can be unsealed.
resource "azurerm_key_vault_key" "seal" {
  name         = "seal"
  key_vault_id = azurerm_key_vault.cluster.id
  key_type     = "RSA"
  key_size     = 3072
  key_opts     = ["wrapKey", "unwrapKey"]
  depends_on   = [time_sleep.operator]

  lifecycle {
    prevent_destroy = true
  }
}

resource "azurerm_storage_account" "backup" {
  name                            = "${replace(var.name, "-", "")}${local.unique}"
  resource_group_name             = var.resource_group
  location                        = local.location
  account_tier                    = "Standard"
  account_replication_type        = "ZRS"
  allow_nested_items_to_be_public = false

  # What a node deletes or overwrites stays for 30 days.
  blob_properties {
    versioning_enabled = true

    delete_retention_policy {
      days = 30
    }
  }
}

resource "azurerm_storage_container" "backup" {
  name               = "backup"
  storage_account_id = azurerm_storage_account.backup.id
}

resource "azurerm_storage_management_policy" "backup" {
  storage_account_id = azurerm_storage_account.backup.id

  rule {
    name    = "deleted"
    enabled = true

    filters {
      blob_types = ["blockBlob"]
    }

    actions {
      version {
        delete_after_days_since_creation = 30
      }
    }
  }
}

# --- The load balancer: TLS passes through to the nodes, which see the clients' own addresses ---

resource "azurerm_lb" "api" {
  name                = var.name
  resource_group_name = var.resource_group
  location            = local.location
  sku                 = "Standard"

  frontend_ip_configuration {
    name      = "api"
    subnet_id = data.azurerm_subnet.node.id
    zones     = ["1", "2", "3"]
  }
}

resource "azurerm_lb_backend_address_pool" "api" {
  name            = "nodes"
  loadbalancer_id = azurerm_lb.api.id
}

resource "azurerm_lb_probe" "api" {
  name                = "healthz"
  loadbalancer_id     = azurerm_lb.api.id
  protocol            = "Https"
  port                = 9810
  request_path        = "/healthz"
  interval_in_seconds = 5
}

resource "azurerm_lb_rule" "api" {
  name                           = "api"
  loadbalancer_id                = azurerm_lb.api.id
  frontend_ip_configuration_name = "api"
  protocol                       = "Tcp"
  frontend_port                  = 8200
  backend_port                   = 8200
  backend_address_pool_ids       = [azurerm_lb_backend_address_pool.api.id]
  probe_id                       = azurerm_lb_probe.api.id
  tcp_reset_enabled              = true
}

# --- Networks: the same as in the firewall block of node.hcl ---

resource "azurerm_network_security_group" "node" {
  name                = var.name
  resource_group_name = var.resource_group
  location            = local.location

  dynamic "security_rule" {
    for_each = [
      { name = "api", sources = var.clients, ports = ["8200"] },
      { name = "members", sources = local.networks, ports = ["8200", "8201"] },
      { name = "monitoring", sources = var.monitoring, ports = ["9810"] },
    ]

    content {
      name                       = security_rule.value.name
      priority                   = 100 + security_rule.key
      direction                  = "Inbound"
      access                     = "Allow"
      protocol                   = "Tcp"
      source_address_prefixes    = security_rule.value.sources
      source_port_range          = "*"
      destination_address_prefix = "*"
      destination_port_ranges    = security_rule.value.ports
    }
  }

  security_rule {
    name                       = "health-checks"
    priority                   = 200
    direction                  = "Inbound"
    access                     = "Allow"
    protocol                   = "Tcp"
    source_address_prefix      = "AzureLoadBalancer" # 168.63.129.16
    source_port_range          = "*"
    destination_address_prefix = "*"
    destination_port_range     = "9810"
  }

  # Else Azure admits the whole virtual network.
  security_rule {
    name                       = "others"
    priority                   = 4096
    direction                  = "Inbound"
    access                     = "Deny"
    protocol                   = "*"
    source_address_prefix      = "*"
    source_port_range          = "*"
    destination_address_prefix = "*"
    destination_port_range     = "*"
  }
}
