output "address" {
  description = "The value for VAULT_ADDR."
  value       = "https://${var.hostname}:8200"
}

output "load_balancer" {
  description = "The address of the load balancer. Without dns_record, create an A record for hostname with it."
  value       = azurerm_lb.api.private_ip_address
}

# The script deletes the machine, because an update to the current model keeps its disks unless the image has changed.
output "replace" {
  description = "The commands with which `imagebuild rollout` replaces a node."
  value       = <<-EOT
    set -eu
    vmss() { az vmss "$@" --subscription ${data.azurerm_client_config.current.subscription_id} -g '${var.resource_group}' -n ${var.name}; }
    number=$(vmss list-instances --query "[?vmId=='$${STRONGROOM_NODE_ID%-*}'].instanceId" -o tsv)
    if [ -z "$number" ]; then
      echo "the machine of $STRONGROOM_NODE_ID is already gone" >&2
    else
      vmss delete-instances --instance-ids "$number"
    fi
    capacity=$(vmss show --query sku.capacity -o tsv)
    if [ "$capacity" -lt ${module.node_config.size} ]; then
      vmss scale --new-capacity ${module.node_config.size} -o none
    fi
  EOT
}

output "add" {
  description = "The commands with which `imagebuild rollout --add` starts a spare machine. They never shrink the group."
  value       = <<-EOT
    set -eu
    vmss() { az vmss "$@" --subscription ${data.azurerm_client_config.current.subscription_id} -g '${var.resource_group}' -n ${var.name}; }
    size=$(vmss show --query sku.capacity -o tsv)
    if [ "$size" -lt "$STRONGROOM_SIZE" ]; then
      vmss scale --new-capacity "$STRONGROOM_SIZE" -o none
    fi
  EOT
}

output "remove" {
  description = "The commands that destroy the machine of a node that has left the cluster, and start no other."
  value       = <<-EOT
    set -eu
    vmss() { az vmss "$@" --subscription ${data.azurerm_client_config.current.subscription_id} -g '${var.resource_group}' -n ${var.name}; }
    number=$(vmss list-instances --query "[?vmId=='$${STRONGROOM_NODE_ID%-*}'].instanceId" -o tsv)
    if [ -n "$number" ]; then
      vmss delete-instances --instance-ids "$number"
    fi
  EOT
}

output "node_config" {
  description = "The node.hcl of new machines, for `imagebuild rollout --node-config`."
  value       = local.node_config
}

output "role" {
  description = "The principal id of the nodes' managed identity, for the login at the issuer and for further roles."
  value       = azurerm_user_assigned_identity.node.principal_id
}

output "client_id" {
  description = "The client id of the nodes' managed identity, for the cluster's own auth method."
  value       = local.client_id
}

output "security_group" {
  description = "The id of the nodes' network security group. Do not add rules to it, because the module removes them."
  value       = azurerm_network_security_group.node.id
}

output "key" {
  description = "The resource id of the key in Key Vault that unseals the nodes and the backups."
  value       = local.key_id
}

output "bucket" {
  description = "The storage account and the container for the backups."
  value       = local.store
}

output "group" {
  description = "The resource id of the scale set."
  value       = azapi_resource.nodes.id
}

output "secrets" {
  description = "The URLs of the secrets that the bootstrap creates for the key holders and the provisioner."
  value = {
    for holder, name in module.node_config.secret_names : holder => "${azurerm_key_vault.cluster.vault_uri}secrets/${name}"
  }
}
