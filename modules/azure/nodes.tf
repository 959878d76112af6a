# The image is specialized and has no administrator, but azurerm's scale sets require one. azapi sends the API's own
# request.
resource "azapi_resource" "nodes" {
  type      = "Microsoft.Compute/virtualMachineScaleSets@2024-11-01"
  parent_id = data.azurerm_resource_group.cluster.id
  name      = var.name
  location  = local.location
  tags      = var.tags
  body      = local.scale_set

  identity {
    type         = "UserAssigned"
    identity_ids = concat([azurerm_user_assigned_identity.node.id], var.identity_ids)
  }

  lifecycle {
    precondition {
      condition     = var.select_identity || length(var.identity_ids) == 0
      error_message = "identity_ids requires select_identity, or the nodes would get no token."
    }

    precondition {
      condition = var.data_disk_size == null || can(regex(
        "(?i)^standard_[def][a-z]*[\\d-]+[a-ce-z]*_v([4-9]|\\d\\d)$", var.vm_size
      ))
      error_message = "With data_disk_size, vm_size must have no local disk, because a node finds its data disk by the size. Choose a D, E or F size of v4 or later without a d, such as Standard_D2s_v5."
    }
  }

  depends_on = [azurerm_lb_rule.api, time_sleep.permissions]
}

data "azapi_resource_list" "scale_sets" {
  count                  = var.encryption_at_host ? 0 : 1
  type                   = "Microsoft.Compute/virtualMachineScaleSets@2024-11-01"
  parent_id              = data.azurerm_resource_group.cluster.id
  response_export_values = ["value"]
}

locals {
  encrypts_now = anytrue([
    for set in try(data.azapi_resource_list.scale_sets[0].output.value, []) :
    try(set.properties.virtualMachineProfile.securityProfile.encryptionAtHost, false) if set.name == var.name
  ])

  # A subscription without the feature refuses the property, even if it is false. So false is sent only to turn it off.
  encryption = var.encryption_at_host || local.encrypts_now ? { encryptionAtHost = var.encryption_at_host } : {}

  scale_set = {
    sku   = { name = var.vm_size, capacity = module.node_config.size }
    zones = [for zone in var.zones : zone]

    properties = {
      orchestrationMode = "Uniform"
      overprovision     = false # the extra machines would join, and then be deleted
      # A new model is for new machines. `imagebuild rollout` replaces the others one by one.
      upgradePolicy = { mode = "Manual" }
      # There is no automaticRepairsPolicy, which would destroy nodes whose Vault is sealed, with their data.

      virtualMachineProfile = {
        userData = base64encode(local.node_config)

        securityProfile = merge(local.encryption, {
          securityType = "TrustedLaunch"
          uefiSettings = { vTpmEnabled = true, secureBootEnabled = var.secure_boot }
        })

        # The first boot creates the partitions for the data and the audit log on the last of these disks.
        storageProfile = {
          imageReference = { id = var.image_id }
          osDisk = {
            osType       = "Linux"
            createOption = "FromImage"
            caching      = "ReadOnly"
            diskSizeGB   = module.node_config.disk_size
            managedDisk  = { storageAccountType = "Premium_LRS" }
          }
          dataDisks = [for size in var.data_disk_size[*] : {
            lun          = 0
            createOption = "Empty"
            caching      = "ReadOnly"
            diskSizeGB   = size
            managedDisk  = { storageAccountType = "Premium_LRS" }
          }]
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

        # This gives a node the time to leave the cluster: the retire block of node.hcl.
        scheduledEventsProfile = {
          terminateNotificationProfile = { enable = true, notBeforeTimeout = "PT15M" }
        }

        diagnosticsProfile = {
          bootDiagnostics = { enabled = true } # the console
        }
      }
    }
  }
}
