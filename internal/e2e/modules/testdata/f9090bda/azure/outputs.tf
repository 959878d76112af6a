output "load_balancer" {
  description = "Make the DNS name in var.hostname an A record with this address."
  value       = azurerm_lb.api.private_ip_address
}

output "replace" {
  description = "The commands with which `imagebuild rollout` replaces a node."
  value       = <<-EOT
    number=$(az vmss list-instances --subscription ${var.subscription_id} -g ${var.resource_group} -n ${var.name} --query "[?vmId=='$${STRONGROOM_NODE_ID%-*}'].instanceId" -o tsv)
    az vmss update-instances --subscription ${var.subscription_id} -g ${var.resource_group} -n ${var.name} --instance-ids "$number"
  EOT
}
