output "load_balancer" {
  description = "Make the DNS name in var.hostname an alias (CNAME) of this one."
  value       = aws_lb.api.dns_name
}

output "replace" {
  description = "The command with which `imagebuild rollout` replaces a node."
  value       = "aws autoscaling terminate-instance-in-auto-scaling-group --region ${var.region} --instance-id \"$${STRONGROOM_NODE_ID%-*}\" --no-should-decrement-desired-capacity"
}
