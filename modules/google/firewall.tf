# The inbound rules agree with the firewall block of node.hcl. The rules of a VPC cannot name a host, so each node
# limits its outbound connections itself.

resource "google_compute_firewall" "balancer" {
  project       = local.network_project
  name          = "${var.name}-balancer"
  network       = local.network
  source_ranges = local.load_balancers
  target_tags   = [var.name]

  allow {
    protocol = "tcp"
    ports    = ["8200", "9810"]
  }
}

resource "google_compute_firewall" "members" {
  project     = local.network_project
  name        = "${var.name}-members"
  network     = local.network
  source_tags = [var.name]
  target_tags = [var.name]

  allow {
    protocol = "tcp"
    ports    = module.node_config.member_ports
  }
}

locals {
  client_ports = var.client_port == null ? [] : [var.client_port]
  rule_names   = { 8200 = "operators", 9810 = "monitoring", 9811 = "operator-api" }

  rules = merge(
    { for rule in module.node_config.ingress : local.rule_names[rule.port] => rule },
    { clients = { port = 8200, networks = local.proxied ? [] : module.node_config.clients } },
    { for port in local.client_ports : "listener" => { port = port, networks = module.node_config.clients } },
  )
}

# A rule without a source would admit every address, so a port that nobody may reach has no rule.
resource "google_compute_firewall" "direct" {
  for_each      = { for name, rule in local.rules : name => rule if length(rule.networks) > 0 }
  project       = local.network_project
  name          = "${var.name}-${each.key}"
  network       = local.network
  source_ranges = each.value.networks
  target_tags   = [var.name]

  allow {
    protocol = "tcp"
    ports    = [each.value.port]
  }

  lifecycle {
    precondition {
      condition     = !anytrue([for network in each.value.networks : strcontains(network, ":")])
      error_message = "clients, monitoring and operators must list IPv4 networks, because the nodes have no IPv6 address."
    }
  }
}
