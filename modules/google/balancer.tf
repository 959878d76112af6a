# An internal Network Load Balancer. TLS passes through to the nodes.
#
# The passthrough kind keeps the clients' addresses, so the firewalls can limit them. The proxy kind, which
# proxy_subnetwork selects, hides them.

resource "google_compute_region_health_check" "api" {
  project = var.project
  region  = var.region
  name    = var.name

  # A leaving node fails /healthz for as long as this takes.
  check_interval_sec  = 5
  unhealthy_threshold = 2

  https_health_check { # the certificate is not verified
    port         = 9810
    request_path = "/healthz"
  }
}

# The nodes must know this address before they start, because it stays the destination of each packet.
resource "google_compute_address" "api" {
  count        = local.proxied ? 0 : 1
  project      = var.project
  region       = var.region
  name         = var.name
  labels       = var.labels
  address_type = "INTERNAL"
  subnetwork   = data.google_compute_subnetwork.node.self_link
}

resource "google_compute_region_backend_service" "api" {
  project               = var.project
  region                = var.region
  name                  = var.name
  load_balancing_scheme = local.proxied ? "INTERNAL_MANAGED" : "INTERNAL"
  protocol              = "TCP"
  port_name             = local.proxied ? "api" : null
  timeout_sec           = local.proxied ? 300 : null
  health_checks         = [google_compute_region_health_check.api.id]

  # The group waits this long before it deletes a machine, which gives the node the time to leave the cluster.
  connection_draining_timeout_sec = 90

  backend {
    group           = google_compute_region_instance_group_manager.node.instance_group
    balancing_mode  = local.proxied ? "UTILIZATION" : "CONNECTION"
    capacity_scaler = local.proxied ? 1 : null
  }
}

resource "google_compute_region_target_tcp_proxy" "api" {
  count           = local.proxied ? 1 : 0
  project         = var.project
  region          = var.region
  name            = var.name
  backend_service = google_compute_region_backend_service.api.id

  lifecycle {
    precondition {
      condition     = length(var.clients) == 0
      error_message = "A proxy load balancer cannot limit its clients. Set either clients or proxy_subnetwork."
    }
  }
}

moved {
  from = google_compute_region_target_tcp_proxy.api
  to   = google_compute_region_target_tcp_proxy.api[0]
}

resource "google_compute_forwarding_rule" "api" {
  project               = var.project
  region                = var.region
  name                  = var.name
  labels                = var.labels
  load_balancing_scheme = google_compute_region_backend_service.api.load_balancing_scheme
  ip_protocol           = "TCP"
  network               = local.network
  subnetwork            = data.google_compute_subnetwork.node.self_link

  port_range = local.proxied ? "8200" : null
  target     = one(google_compute_region_target_tcp_proxy.api[*].id)

  ports               = local.proxied ? null : [for port in concat([8200], local.client_ports) : tostring(port)]
  backend_service     = local.proxied ? null : google_compute_region_backend_service.api.id
  ip_address          = one(google_compute_address.api[*].address)
  allow_global_access = local.proxied ? null : true # clients may list networks of other regions

  lifecycle {
    precondition {
      condition     = local.proxied || !module.node_config.issues_itself || var.tls_secret != null
      error_message = "A node reaches only itself through this load balancer, so with this pki_address it needs tls_secret."
    }

    precondition {
      condition     = !local.proxied || var.client_port == null
      error_message = "A proxy load balancer passes on only one port. Set either client_port or proxy_subnetwork."
    }
  }
}

resource "google_dns_record_set" "api" {
  count        = var.dns_record == null ? 0 : 1
  project      = coalesce(var.dns_record.project, var.project)
  managed_zone = var.dns_record.zone
  name         = "${lower(var.hostname)}."
  type         = "A"
  ttl          = 300
  rrdatas      = [google_compute_forwarding_rule.api.ip_address]
}
