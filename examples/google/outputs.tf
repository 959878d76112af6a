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
  description = "The e-mail address of the nodes' service account, for the login at the issuer and for further grants."
  value       = module.vault.role
}

output "security_group" {
  description = "The network tag of the nodes, by which firewall rules select them. Give it to no other machine."
  value       = module.vault.security_group
}

output "key" {
  description = "The id of the key in Cloud KMS that unseals the nodes and the backups."
  value       = module.vault.key
}

output "bucket" {
  description = "The name of the bucket for the backups."
  value       = module.vault.bucket
}

output "group" {
  description = "The name of the managed instance group."
  value       = module.vault.group
}

output "secrets" {
  description = "The secrets in Secret Manager that the bootstrap fills for the key holders and the provisioner."
  value       = module.vault.secrets
}
