# These tests need no account, but Terraform 1.11 or later: terraform init && terraform test

mock_provider "azapi" {}

mock_provider "time" {}

mock_provider "azurerm" {
  override_during = plan # node.hcl contains the client id

  mock_data "azurerm_client_config" {
    defaults = {
      subscription_id = "00000000-0000-0000-0000-000000000000"
      tenant_id       = "11111111-1111-1111-1111-111111111111"
      object_id       = "22222222-2222-2222-2222-222222222222"
    }
  }
  mock_data "azurerm_resource_group" {
    defaults = { id = "/subscriptions/0/resourceGroups/vault", location = "germanywestcentral" }
  }
  mock_data "azurerm_subnet" {
    defaults = {
      id               = "/subscriptions/0/resourceGroups/network/providers/Microsoft.Network/virtualNetworks/prod/subnets/vault"
      address_prefixes = ["10.1.0.0/24"]
    }
  }
  mock_data "azurerm_resources" {
    defaults = {
      resources = [{
        id   = "/subscriptions/0/resourceGroups/pki/providers/Microsoft.KeyVault/vaults/vault-nodes"
        name = "vault-nodes", resource_group_name = "pki", type = "", location = "", tags = {}
      }]
    }
  }

  # The provider validates the values that a mock invents for these resources.
  mock_resource "azurerm_user_assigned_identity" {
    defaults = {
      id           = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.ManagedIdentity/userAssignedIdentities/v"
      client_id    = "33333333-3333-3333-3333-333333333333"
      principal_id = "44444444-4444-4444-4444-444444444444"
    }
  }
  mock_resource "azurerm_key_vault" {
    defaults = { id = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.KeyVault/vaults/v" }
  }
  mock_resource "azurerm_key_vault_key" {
    defaults = {
      resource_versionless_id = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.KeyVault/vaults/v/keys/seal"
    }
  }
  mock_resource "azurerm_storage_account" {
    defaults = { id = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.Storage/storageAccounts/v" }
  }
  mock_resource "azurerm_lb" {
    defaults = {
      id                 = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.Network/loadBalancers/v"
      private_ip_address = "10.1.0.9"
    }
  }
  mock_resource "azurerm_lb_backend_address_pool" {
    defaults = {
      id = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.Network/loadBalancers/v/backendAddressPools/nodes"
    }
  }
  mock_resource "azurerm_lb_probe" {
    defaults = { id = "/subscriptions/0/resourceGroups/vault/providers/Microsoft.Network/loadBalancers/v/probes/healthz" }
  }
}

variables {
  resource_group = "vault"
  image_id       = "/subscriptions/0/resourceGroups/images/providers/Microsoft.Compute/galleries/g/images/i/versions/1.4.0"
  subnet         = { name = "vault", virtual_network_name = "prod", resource_group_name = "network" }

  name              = "vault-prod"
  hostname          = "vault.example.net"
  pki_address       = "https://pki.example.net:8200"
  admins            = ["*.admins.example.net"]
  break_glass       = ["*.glass.example.net"]
  provisioner       = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
  backup_recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  threshold         = 1
  key_holders       = { alice = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75" }
}

run "the_defaults_open_nothing_and_name_the_identity_everywhere" {
  command = plan

  variables {
    name = "vault-production-eu" # the longest
  }

  assert {
    condition = toset([for rule in azurerm_network_security_group.node.security_rule : rule.name]) == toset([
      "members", "health-checks", "others"
    ])
    error_message = "Azure refuses a rule without a source."
  }

  assert {
    condition     = strcontains(output.node_config, "strict_egress") && !strcontains(output.node_config, "0.0.0.0/0")
    error_message = "The nodes may connect to every address."
  }

  assert {
    condition     = length(regexall("client_id *= *\"?33333333", output.node_config)) == 7
    error_message = "The login, auto_join, the seal, the backups, the lock and both secrets must name the identity."
  }

  assert {
    condition     = local.scale_set.properties.virtualMachineProfile.securityProfile.encryptionAtHost
    error_message = "The hosts must encrypt the disks."
  }

  assert {
    condition     = azurerm_storage_account.backup.blob_properties[0].container_delete_retention_policy[0].days == 30
    error_message = "A node could destroy the backups with their container."
  }
}

run "the_scale_set_destroys_no_machine_by_itself" {
  command = plan

  assert {
    condition     = local.scale_set.properties.upgradePolicy == { mode = "Manual" }
    error_message = "The scale set would erase the machines' disks for a new image."
  }

  assert {
    condition     = !local.scale_set.properties.overprovision && !can(local.scale_set.properties.automaticRepairsPolicy)
    error_message = "The scale set would delete machines that have joined, or whose Vault is sealed."
  }

  assert {
    condition = (
      local.scale_set.properties.virtualMachineProfile.scheduledEventsProfile.terminateNotificationProfile.enable &&
      strcontains(output.node_config, "retire \"azure\"")
    )
    error_message = "A node must leave when its machine is deleted."
  }

  assert {
    condition     = azurerm_lb_probe.api.interval_in_seconds == 5
    error_message = "The load balancer would send clients to a node that has left."
  }
}

run "the_settings_reach_the_machines_and_the_firewall" {
  command = plan

  variables {
    node_count     = 5
    data_disk_size = 100
    vm_size        = "Standard_D2ps_v6"
    tags           = { team = "security" }
    clients        = ["10.2.0.0/16"]
    monitoring     = ["10.9.0.0/24"]
    operators      = ["10.8.0.1"]
    operator_ca    = "file:/etc/ssl/certs/operators.pem"
    egress         = ["db.example.net:5432"]
    extra_config   = "server { ui = true }"
    dns_record = {
      zone_id = "/subscriptions/0/resourcegroups/dns/providers/Microsoft.Network/privateDnsZones/example.net"
    }
  }

  assert {
    condition = jsonencode({
      for rule in azurerm_network_security_group.node.security_rule :
      join(" ", rule.destination_port_ranges) => rule.source_address_prefixes if rule.priority < 200
      }) == jsonencode({
      8200 = ["10.2.0.0/16", "10.8.0.1/32"], "8200 8201 8220 9810" = ["10.1.0.0/24"],
      9810 = ["10.8.0.1/32", "10.9.0.0/24"], 9811 = ["10.8.0.1/32"],
    })
    error_message = "The members, the operators or the monitoring cannot reach a port that they need."
  }

  assert {
    condition = (
      local.scale_set.properties.virtualMachineProfile.storageProfile.osDisk.diskSizeGB == 16 &&
      one(local.scale_set.properties.virtualMachineProfile.storageProfile.dataDisks).diskSizeGB == 100
    )
    error_message = "The machines must have a small boot disk and a data disk."
  }

  assert {
    condition = (
      local.scale_set.sku.capacity == 5 &&
      base64decode(local.scale_set.properties.virtualMachineProfile.userData) == output.node_config &&
      strcontains(output.node_config, "ui = true")
    )
    error_message = "Five machines must get the further settings."
  }

  assert {
    condition = azurerm_private_dns_a_record.api[0].name == "vault" && endswith(
      local.dns_zone_id, "/resourceGroups/dns/providers/Microsoft.Network/privateDnsZones/example.net",
    )
    error_message = "The record is not for hostname."
  }
}

run "the_port_for_clients_passes_the_load_balancer" {
  command = plan

  variables {
    client_port = 8443
  }

  assert {
    condition     = azurerm_lb_rule.clients[0].backend_port == 8443 && contains(local.rules[0].ports, 8443)
    error_message = "The clients cannot reach their listener."
  }
}

run "a_subscription_without_encryption_at_host_never_gets_the_property" {
  command = plan

  variables {
    encryption_at_host = false
  }

  override_data {
    target = data.azapi_resource_list.scale_sets
    values = { output = { value = [{ name = "vault-prod", properties = { virtualMachineProfile = { securityProfile = {} } } }] } }
  }

  assert {
    condition     = !can(local.scale_set.properties.virtualMachineProfile.securityProfile.encryptionAtHost)
    error_message = "Azure refuses the property, whatever its value."
  }
}

run "encryption_at_host_can_be_turned_off" {
  command = plan

  variables {
    encryption_at_host = false
  }

  override_data {
    target = data.azapi_resource_list.scale_sets
    values = { output = { value = [{
      name = "vault-prod", properties = { virtualMachineProfile = { securityProfile = { encryptionAtHost = true } } }
    }] } }
  }

  assert {
    condition     = local.scale_set.properties.virtualMachineProfile.securityProfile.encryptionAtHost == false
    error_message = "The scale set would keep its setting."
  }
}

run "nodes_that_would_ask_themselves_for_a_certificate_are_refused" {
  command = plan

  variables {
    pki_address = "https://vault.example.net:8200"
  }

  expect_failures = [azurerm_lb.api]
}

run "a_first_vault_reads_its_certificate_from_a_secret" {
  command = plan

  variables {
    pki_address = null
    tls_secret  = "https://vault-nodes.vault.azure.net/secrets/vault-tls"
  }

  assert {
    condition     = endswith(one(values(azurerm_role_assignment.reference)).scope, "/vaults/vault-nodes/secrets/vault-tls")
    error_message = "The nodes must be allowed to read this secret, and no other."
  }

  assert {
    condition = (
      length(regexall("/vault-tls\\?client_id=33333333", output.node_config)) == 2 &&
      !strcontains(output.node_config, "issuer")
    )
    error_message = "The nodes must need no issuer, and read the certificate and its key with their own identity."
  }
}

run "a_restore_starts_one_node_that_cannot_touch_the_shares" {
  command = plan

  variables {
    restore         = true
    operators       = ["10.8.0.0/24"]
    tls_secret      = "https://vault-nodes.vault.azure.net/secrets/vault-tls"
    existing_key    = { id = "/subscriptions/0/resourceGroups/old/providers/Microsoft.KeyVault/vaults/old/keys/unseal" }
    zones           = []
    select_identity = false
  }

  assert {
    condition     = local.scale_set.sku.capacity == 1 && !strcontains(output.node_config, "bootstrap")
    error_message = "A restore needs a single node that does not initialise itself."
  }

  assert {
    condition     = length(azurerm_role_assignment.bootstrap) == 0
    error_message = "The nodes must lose their access to the shares."
  }

  assert {
    condition = (
      length(azurerm_key_vault_key.seal) == 0 && azurerm_role_assignment.seal.scope == var.existing_key.id &&
      can(regex("vault_name = \"old\"\\s+key_name += \"unseal\"", output.node_config))
    )
    error_message = "The node cannot unseal with the existing key."
  }

  assert {
    condition     = azurerm_storage_account.backup.account_replication_type == "LRS"
    error_message = "A region without zones has no zone-redundant storage."
  }
}

run "wrong_variables_are_refused" {
  command = plan

  variables {
    name           = "vault-production-eu1"
    resource_group = "/subscriptions/0/resourceGroups/vault"
    subnet         = { name = "", virtual_network_name = "prod", resource_group_name = "network" }
    zones          = ["germanywestcentral-1"]
    image_id       = "strongroom-vault"
    vm_size        = "Standard_D2ps_v5"
    identity_ids   = ["33333333-3333-3333-3333-333333333333"]
    tags           = { "cost/centre" = "7" }
    dns_record     = { zone_id = "example.net" }
    existing_key   = { id = "https://old.vault.azure.net/keys/unseal" }
    key_holders    = { alice_m = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75" }
  }

  expect_failures = [
    var.name, var.resource_group, var.subnet, var.zones, var.image_id, var.vm_size, var.identity_ids, var.tags,
    var.dns_record, var.existing_key, var.key_holders,
  ]
}

run "names_and_sizes_that_only_azure_would_refuse_are_refused" {
  command = plan

  variables {
    name        = "vault--eu"
    vm_size     = "Standard_D4_v3"
    key_holders = { Provisioner = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75" }
  }

  expect_failures = [var.name, var.vm_size, var.key_holders]
}

run "variables_that_do_not_fit_together_are_refused" {
  command = plan

  variables {
    data_disk_size = 100
    vm_size        = "Standard_D2ds_v5"
    dns_record = {
      zone_id = "/subscriptions/0/resourceGroups/dns/providers/Microsoft.Network/privateDnsZones/ample.net"
    }
  }

  expect_failures = [azapi_resource.nodes, azurerm_private_dns_a_record.api]
}

run "a_new_cluster_issues_its_certificates_and_no_sources_overlap" {
  command = plan

  variables {
    pki_address = "https://vault.example.net:8200"
    tls_secret  = "https://vault-nodes.vault.azure.net/secrets/vault-tls"
    clients     = ["10.0.0.0/8"]
    operators   = ["10.8.0.0/24", "10.8.0.1"]
    monitoring  = ["10.8.0.7"]
    operator_ca = "file:/etc/operators.pem"
  }

  assert {
    condition     = strcontains(output.node_config, "hide_uninitialised")
    error_message = "Clients can reach the uninitialised nodes of a new cluster."
  }

  assert {
    condition     = contains(azurerm_role_definition.node.permissions[0].actions, "Microsoft.Compute/virtualMachineScaleSets/read")
    error_message = "The cluster's auth method cannot verify a node."
  }

  assert {
    condition     = join(" ", flatten(local.rules[*].sources)) == "10.0.0.0/8 10.1.0.0/24 10.8.0.0/24 10.8.0.0/24"
    error_message = "Azure refuses a rule whose sources overlap."
  }
}
