output "load_balancer" {
  description = "Make the DNS name in var.hostname an A record with this address."
  value       = google_compute_forwarding_rule.api.ip_address
}

output "replace" {
  description = "The commands with which `imagebuild rollout` replaces a node."
  value       = <<-EOT
    name=$(gcloud compute instances list --project ${var.project} --filter="id=$${STRONGROOM_NODE_ID%-*}" --format='value(name)')
    gcloud compute instance-groups managed recreate-instances ${var.name} --project ${var.project} --region ${var.region} --instances "$name"
  EOT
}
