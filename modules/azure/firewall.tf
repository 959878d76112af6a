# The inbound rules agree with the firewall block of node.hcl. The rules of a network security group cannot name a host,
# so each node limits its outbound connections itself.

locals {
  rule_names = { 9810 = "monitoring", 9811 = "operator-api" }

  client_ports = var.client_port == null ? [] : [var.client_port]

  rules = concat(
    [
      { name = "api", sources = module.node_config.clients, ports = concat([8200], local.client_ports) }, # this includes the operators
      { name = "members", sources = local.networks, ports = module.node_config.member_ports },
    ],
    [
      for rule in module.node_config.ingress :
      { name = local.rule_names[rule.port], sources = rule.networks, ports = [rule.port] } if rule.port != 8200
    ],
  )
}

resource "azurerm_network_security_group" "node" {
  name                = var.name
  resource_group_name = var.resource_group
  location            = local.location
  tags                = var.tags

  dynamic "security_rule" {
    # Azure refuses a rule without a source.
    for_each = { for i, rule in local.rules : i => rule if length(rule.sources) > 0 }

    content {
      name                       = security_rule.value.name
      priority                   = 100 + security_rule.key
      direction                  = "Inbound"
      access                     = "Allow"
      protocol                   = "Tcp"
      source_address_prefixes    = security_rule.value.sources
      source_port_range          = "*"
      destination_address_prefix = "*"
      destination_port_ranges    = security_rule.value.ports
    }
  }

  security_rule {
    name                       = "health-checks"
    priority                   = 200
    direction                  = "Inbound"
    access                     = "Allow"
    protocol                   = "Tcp"
    source_address_prefix      = "AzureLoadBalancer" # 168.63.129.16
    source_port_range          = "*"
    destination_address_prefix = "*"
    destination_port_range     = "9810"
  }

  # Otherwise Azure admits the whole virtual network.
  security_rule {
    name                       = "others"
    priority                   = 4096
    direction                  = "Inbound"
    access                     = "Deny"
    protocol                   = "*"
    source_address_prefix      = "*"
    source_port_range          = "*"
    destination_address_prefix = "*"
    destination_port_range     = "*"
  }

  lifecycle {
    precondition {
      condition     = !anytrue([for network in flatten(local.rules[*].sources) : strcontains(network, ":")])
      error_message = "clients, monitoring and operators must list IPv4 networks, because the nodes have no IPv6 address."
    }
  }
}
