# Three nodes of one Vault cluster behind a load balancer. README.md says what to do first.

terraform {
  required_version = ">= 1.5"

  required_providers {
    google = {
      source  = "hashicorp/google"
      version = "~> 6.50"
    }
    time = {
      source  = "hashicorp/time"
      version = "~> 0.13"
    }
  }
}

provider "google" {
  project = var.project
  region  = var.region
}

data "google_compute_subnetwork" "node" {
  name = var.subnetwork
}

# The addresses of the region's load balancers.
data "google_compute_subnetwork" "proxies" {
  name = var.proxy_subnetwork
}

locals {
  health_checks  = ["35.191.0.0/16", "130.211.0.0/22"] # of Google Cloud, everywhere
  load_balancers = concat(local.health_checks, [data.google_compute_subnetwork.proxies.ip_cidr_range])

  permissions = {
    project = ["compute.instances.list", "secretmanager.secrets.create"] # auto_join; first start
    seal    = ["cloudkms.cryptoKeys.get", "cloudkms.cryptoKeyVersions.useToDecrypt", "cloudkms.cryptoKeyVersions.useToEncrypt"]
    backup  = ["storage.objects.create", "storage.objects.delete", "storage.objects.get", "storage.objects.list"]
    share   = ["secretmanager.versions.access", "secretmanager.versions.add"] # first start
  }
}

# --- The nodes ---

resource "google_compute_instance_template" "node" {
  name_prefix  = "${var.name}-"
  machine_type = var.machine_type
  tags         = [var.name] # auto_join finds the members by it

  metadata = {
    block-project-ssh-keys = "TRUE"

    strongroom-node-hcl = templatefile("${path.module}/node.hcl.tftpl", {
      name              = var.name
      project           = var.project
      region            = var.region
      hostname          = var.hostname
      pki_address       = var.pki_address
      key_ring          = google_kms_key_ring.seal.name
      crypto_key        = google_kms_crypto_key.seal.name
      bucket            = google_storage_bucket.backup.name
      load_balancers    = local.load_balancers
      monitoring        = var.monitoring
      network           = data.google_compute_subnetwork.node.ip_cidr_range
      backup_recipients = var.backup_recipients
      key_holders       = var.key_holders
      threshold         = var.threshold
      provisioner       = var.provisioner
      admins            = var.admins
      break_glass       = var.break_glass
    })
  }

  # One disk: the first boot makes the partitions for data and audit log on it.
  disk {
    source_image = var.image
    disk_type    = var.disk_type
    disk_size_gb = var.disk_size
  }

  network_interface {
    subnetwork = data.google_compute_subnetwork.node.self_link
    nic_type   = "GVNIC"
  }

  service_account {
    email  = google_service_account.node.email
    scopes = ["cloud-platform"]
  }

  shielded_instance_config {
    enable_vtpm                 = true
    enable_integrity_monitoring = true
  }

  lifecycle {
    create_before_destroy = true
  }
}

resource "google_compute_region_instance_group_manager" "node" {
  name               = var.name
  base_instance_name = var.name
  target_size        = 3

  # No auto_healing_policies: they would destroy nodes that cannot help it, with their data.

  version {
    instance_template = google_compute_instance_template.node.self_link
  }

  # A new template is for new machines. `imagebuild rollout` replaces the others one by one, which a regional group cannot.
  update_policy {
    type                         = "OPPORTUNISTIC"
    minimal_action               = "REPLACE"
    instance_redistribution_type = "NONE"
    max_unavailable_fixed        = 3
  }

  named_port {
    name = "api"
    port = 8200
  }

  depends_on = [time_sleep.permissions]
}

# --- What they may do ---

resource "google_service_account" "node" {
  account_id   = var.name
  display_name = "Nodes of ${var.name}"
}

resource "google_project_iam_custom_role" "node" {
  for_each    = local.permissions
  role_id     = replace("${var.name}_${each.key}", "-", "_")
  title       = "Nodes of ${var.name}: ${each.key}"
  permissions = each.value
}

resource "google_project_iam_member" "node" {
  project = var.project
  role    = google_project_iam_custom_role.node["project"].id
  member  = google_service_account.node.member
}

resource "google_kms_crypto_key_iam_member" "node" {
  crypto_key_id = google_kms_crypto_key.seal.id
  role          = google_project_iam_custom_role.node["seal"].id
  member        = google_service_account.node.member
}

resource "google_storage_bucket_iam_member" "node" {
  bucket = google_storage_bucket.backup.name
  role   = google_project_iam_custom_role.node["backup"].id
  member = google_service_account.node.member
}

resource "google_secret_manager_secret_iam_member" "node" {
  for_each  = google_secret_manager_secret.share
  secret_id = each.value.id
  role      = google_project_iam_custom_role.node["share"].id
  member    = google_service_account.node.member
}

# Until the permissions hold everywhere. A server that may not use its seal's key gives up after three attempts.
resource "time_sleep" "permissions" {
  create_duration = "5m"

  depends_on = [
    google_kms_crypto_key_iam_member.node,
    google_project_iam_member.node,
    google_secret_manager_secret_iam_member.node,
    google_storage_bucket_iam_member.node,
  ]
}

# --- Seal, backups, shares ---

resource "google_kms_key_ring" "seal" {
  name     = var.name
  location = var.region
}

# Whoever may use this key can add a node to the cluster. Without it neither the nodes nor the backups can be unsealed.
resource "google_kms_crypto_key" "seal" {
  name            = "seal"
  key_ring        = google_kms_key_ring.seal.id
  rotation_period = "7776000s" # 90 days

  lifecycle {
    prevent_destroy = true
  }
}

resource "google_storage_bucket" "backup" {
  name                        = "${var.name}-${var.project}"
  location                    = var.region
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"

  # What a node deletes or overwrites stays for 30 days.
  versioning {
    enabled = true
  }

  lifecycle_rule {
    action {
      type = "Delete"
    }

    condition {
      days_since_noncurrent_time = 30
    }
  }
}

# The shares of the recovery key, each encrypted to its holder. The first start writes them.
resource "google_secret_manager_secret" "share" {
  for_each  = toset(concat(keys(var.key_holders), ["provisioner"]))
  secret_id = "${var.name}-${each.value}"

  replication {
    auto {}
  }
}

# --- The load balancer: TLS passes through to the nodes ---

resource "google_compute_region_health_check" "api" {
  name = var.name

  https_health_check { # the certificate is not verified
    port         = 9810
    request_path = "/healthz"
  }
}

resource "google_compute_region_backend_service" "api" {
  name                  = var.name
  load_balancing_scheme = "INTERNAL_MANAGED"
  protocol              = "TCP"
  port_name             = "api"
  timeout_sec           = 300
  health_checks         = [google_compute_region_health_check.api.id]

  backend {
    group           = google_compute_region_instance_group_manager.node.instance_group
    balancing_mode  = "UTILIZATION"
    capacity_scaler = 1
  }
}

resource "google_compute_region_target_tcp_proxy" "api" {
  name            = var.name
  backend_service = google_compute_region_backend_service.api.id
}

resource "google_compute_forwarding_rule" "api" {
  name                  = var.name
  load_balancing_scheme = "INTERNAL_MANAGED"
  ip_protocol           = "TCP"
  port_range            = "8200"
  target                = google_compute_region_target_tcp_proxy.api.id
  network               = data.google_compute_subnetwork.node.network
  subnetwork            = data.google_compute_subnetwork.node.self_link
}

# --- Networks: the same as in the firewall block of node.hcl ---

resource "google_compute_firewall" "balancer" {
  name          = "${var.name}-balancer"
  network       = data.google_compute_subnetwork.node.network
  source_ranges = local.load_balancers
  target_tags   = [var.name]

  allow {
    protocol = "tcp"
    ports    = ["8200", "9810"]
  }
}

resource "google_compute_firewall" "members" {
  name        = "${var.name}-members"
  network     = data.google_compute_subnetwork.node.network
  source_tags = [var.name]
  target_tags = [var.name]

  allow {
    protocol = "tcp"
    ports    = ["8200", "8201"]
  }
}

resource "google_compute_firewall" "monitoring" {
  name          = "${var.name}-monitoring"
  network       = data.google_compute_subnetwork.node.network
  source_ranges = var.monitoring
  target_tags   = [var.name]

  allow {
    protocol = "tcp"
    ports    = ["9810"]
  }
}
