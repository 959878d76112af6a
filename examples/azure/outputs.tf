output "address" {
  description = "The value for VAULT_ADDR."
  value       = module.vault.address
}

output "load_balancer" {
  description = "The address of the load balancer. Without dns_record, create an A record for hostname with it."
  value       = module.vault.load_balancer
}

output "replace" {
  description = "The commands with which `imagebuild rollout` replaces a node."
  value       = module.vault.replace
}

output "add" {
  description = "The commands with which `imagebuild rollout --add` starts a spare machine. They never shrink the group."
  value       = module.vault.add
}

output "remove" {
  description = "The commands that destroy the machine of a node that has left the cluster, and start no other."
  value       = module.vault.remove
}

output "node_config" {
  description = "The node.hcl of new machines, for `imagebuild rollout --node-config`."
  value       = module.vault.node_config
}

output "role" {
  description = "The principal id of the nodes' managed identity, for the login at the issuer and for further roles."
  value       = module.vault.role
}

output "client_id" {
  description = "The client id of the nodes' managed identity, for the cluster's own auth method."
  value       = module.vault.client_id
}

output "security_group" {
  description = "The id of the nodes' network security group. Do not add rules to it, because the module removes them."
  value       = module.vault.security_group
}

output "key" {
  description = "The resource id of the key in Key Vault that unseals the nodes and the backups."
  value       = module.vault.key
}

output "bucket" {
  description = "The storage account and the container for the backups."
  value       = module.vault.bucket
}

output "group" {
  description = "The resource id of the scale set."
  value       = module.vault.group
}

output "secrets" {
  description = "The URLs of the secrets that the bootstrap creates for the key holders and the provisioner."
  value       = module.vault.secrets
}
