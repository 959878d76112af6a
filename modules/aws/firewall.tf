# The security groups allow what the firewall block of node.hcl allows. They cannot match names, so they open the port
# of a name to var.egress_networks, and the node's own firewall narrows that to the name's addresses.

locals {
  client_ports   = var.client_port == null ? [] : [var.client_port]
  balancer_ports = concat([8200, 9810], local.client_ports)
  member_ports   = module.node_config.member_ports

  # With tls_secret, api_addr is the load balancer, so the nodes are among its clients.
  nodes_are_clients = var.tls_secret != null && !var.restore
  balancer_clients  = distinct(concat(module.node_config.clients, local.nodes_are_clients ? local.networks : []))

  destinations = concat(
    module.node_config.egress,
    [{ port = 443, networks = null, udp = false }], # the APIs of AWS
    [for servers in [var.dns_servers] : { port = 53, networks = servers, udp = true } if try(length(servers) > 0, true)],
    [for port in local.member_ports : { port = port, networks = local.networks, udp = false }],
    [for port in [8200, 8201] : { port = port, networks = null, udp = false } if !var.strict_egress],
  )

  # EC2 refuses a rule that overlaps another in its port and its network, so there is one rule for each port.
  inbound = {
    for port in distinct(concat(local.balancer_ports, local.member_ports, module.node_config.ingress[*].port)) :
    port => flatten([for rule in module.node_config.ingress : rule.networks if rule.port == port])
  }
  outbound = {
    for rule in flatten([for d in local.destinations : [
      for protocol in d.port == null ? ["-1"] : d.udp ? ["tcp", "udp"] : ["tcp"] :
      { key = "${protocol}/${coalesce(d.port, 0)}", networks = d.networks == null ? var.egress_networks : d.networks }
    ]]) : rule.key => rule.networks...
  }
}

resource "aws_security_group" "balancer" {
  name        = "${var.name}-balancer"
  description = "Load balancer of ${var.name}"
  vpc_id      = local.vpc_id
  tags        = var.tags

  dynamic "ingress" {
    for_each = concat([8200], local.client_ports)

    content {
      description      = "API"
      protocol         = "tcp"
      from_port        = ingress.value
      to_port          = ingress.value
      cidr_blocks      = [for n in local.balancer_clients : n if !strcontains(n, ":")]
      ipv6_cidr_blocks = [for n in local.balancer_clients : n if strcontains(n, ":")]
    }
  }

  dynamic "egress" {
    for_each = merge({ API = 8200, "Health checks" = 9810 }, { for port in local.client_ports : "Clients" => port })

    content {
      description = egress.key
      protocol    = "tcp"
      from_port   = egress.value
      to_port     = egress.value
      cidr_blocks = local.networks
    }
  }

  lifecycle {
    precondition {
      condition     = length(module.node_config.clients) > 0
      error_message = "Nobody could reach the cluster. List at least one network in clients or in operators."
    }
  }
}

resource "aws_security_group" "node" {
  name        = "${var.name}-node"
  description = "Nodes of ${var.name}"
  vpc_id      = local.vpc_id
  tags        = var.tags

  dynamic "ingress" {
    for_each = local.inbound

    content {
      protocol         = "tcp"
      from_port        = ingress.key
      to_port          = ingress.key
      self             = contains(local.member_ports, tonumber(ingress.key))
      security_groups  = contains(local.balancer_ports, tonumber(ingress.key)) ? [aws_security_group.balancer.id] : []
      cidr_blocks      = [for n in ingress.value : n if !strcontains(n, ":")]
      ipv6_cidr_blocks = [for n in ingress.value : n if strcontains(n, ":")]
    }
  }

  dynamic "egress" {
    for_each = { for key, networks in local.outbound : key => distinct(flatten(networks)) }

    content {
      protocol         = split("/", egress.key)[0]
      from_port        = split("/", egress.key)[1]
      to_port          = split("/", egress.key)[1]
      cidr_blocks      = [for n in egress.value : n if !strcontains(n, ":") && !startswith(n, "pl-")]
      ipv6_cidr_blocks = [for n in egress.value : n if strcontains(n, ":")]
      prefix_list_ids  = [for n in egress.value : n if startswith(n, "pl-")]
    }
  }
}
