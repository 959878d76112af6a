# An internal load balancer. TLS passes through to the nodes, which see the clients' own addresses.

resource "azurerm_lb" "api" {
  name                = var.name
  resource_group_name = var.resource_group
  location            = local.location
  tags                = var.tags
  sku                 = "Standard"

  frontend_ip_configuration {
    name      = "api"
    subnet_id = data.azurerm_subnet.node.id
    zones     = var.zones
  }

  lifecycle {
    precondition {
      condition     = !module.node_config.issues_itself || var.tls_secret != null
      error_message = "A node cannot reach itself through the load balancer, so with this pki_address it needs tls_secret."
    }
  }
}

resource "azurerm_lb_backend_address_pool" "api" {
  name            = "nodes"
  loadbalancer_id = azurerm_lb.api.id
}

resource "azurerm_lb_probe" "api" {
  name                = "healthz"
  loadbalancer_id     = azurerm_lb.api.id
  protocol            = "Https"
  port                = 9810
  request_path        = "/healthz"
  interval_in_seconds = 5 # the first response other than 200 takes the node out
}

resource "azurerm_lb_rule" "api" {
  name                           = "api"
  loadbalancer_id                = azurerm_lb.api.id
  frontend_ip_configuration_name = "api"
  protocol                       = "Tcp"
  frontend_port                  = 8200
  backend_port                   = 8200
  backend_address_pool_ids       = [azurerm_lb_backend_address_pool.api.id]
  probe_id                       = azurerm_lb_probe.api.id
  tcp_reset_enabled              = true
}

resource "azurerm_lb_rule" "clients" {
  count                          = length(local.client_ports)
  name                           = "clients"
  loadbalancer_id                = azurerm_lb.api.id
  frontend_ip_configuration_name = "api"
  protocol                       = "Tcp"
  frontend_port                  = var.client_port
  backend_port                   = var.client_port
  backend_address_pool_ids       = [azurerm_lb_backend_address_pool.api.id]
  probe_id                       = azurerm_lb_probe.api.id
  tcp_reset_enabled              = true
}

locals {
  dns_zone = var.dns_record == null ? null : regex(
    "(?i)/resourceGroups/(?P<group>[^/]+)/.*/(?P<name>[^/]+)$", var.dns_record.zone_id,
  )

  # This is the provider's own spelling. With another, it would refuse the id, or replace the record.
  dns_zone_id = var.dns_record == null ? null : format(
    "/subscriptions/%s/resourceGroups/%s/providers/Microsoft.Network/privateDnsZones/%s",
    data.azurerm_client_config.current.subscription_id, local.dns_zone.group, local.dns_zone.name,
  )
}

resource "azurerm_private_dns_a_record" "api" {
  count               = var.dns_record == null ? 0 : 1
  private_dns_zone_id = local.dns_zone_id
  name                = trimsuffix(replace(lower(var.hostname), "/^${local.dns_zone.name}$/", "@"), ".${local.dns_zone.name}")
  ttl                 = 300
  records             = [azurerm_lb.api.private_ip_address]
  tags                = var.tags

  lifecycle {
    precondition {
      condition     = endswith(".${lower(var.hostname)}", ".${local.dns_zone.name}")
      error_message = "hostname must lie in ${local.dns_zone.name}, the zone of dns_record."
    }
  }
}
