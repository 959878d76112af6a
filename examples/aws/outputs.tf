output "address" {
  description = "The value for VAULT_ADDR."
  value       = module.vault.address
}

output "load_balancer" {
  description = "The DNS name of the load balancer. Without dns_record, make hostname an alias of it."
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
  description = "The ARN of the nodes' IAM role, for policies."
  value       = module.vault.role
}

output "login_role" {
  description = "The ARN for bound_iam_principal_arn at the issuer. It lacks iam_path, which a login does not reveal."
  value       = module.vault.login_role
}

output "role_name" {
  description = "The name of that role, for attaching further policies."
  value       = module.vault.role_name
}

output "security_group" {
  description = "The id of the nodes' security group. Refer to it in other groups, but do not add rules to it."
  value       = module.vault.security_group
}

output "key" {
  description = "The ARN of the KMS key that unseals the nodes and the backups."
  value       = module.vault.key
}

output "bucket" {
  description = "The name of the bucket for the backups."
  value       = module.vault.bucket
}

output "group" {
  description = "The name of the autoscaling group."
  value       = module.vault.group
}

output "secrets" {
  description = "The secrets in Secrets Manager that the bootstrap creates for the key holders and the provisioner."
  value       = module.vault.secrets
}
