# These tests need no account: terraform init && terraform test

mock_provider "time" {}

mock_provider "google" {
  mock_data "google_compute_subnetwork" {
    defaults = {
      ip_cidr_range = "10.1.0.0/24"
      network       = "projects/prod-1/global/networks/prod"
      self_link     = "projects/prod-1/regions/europe-west3/subnetworks/vault"
    }
  }

  mock_resource "google_compute_address" {
    override_during = plan # node.hcl contains the address
    defaults        = { address = "10.1.0.9" }
  }

  # The provider validates the values that a mock invents for this resource.
  mock_resource "google_service_account" {
    defaults = { member = "serviceAccount:v@prod-1.iam.gserviceaccount.com", email = "v@prod-1.iam.gserviceaccount.com" }
  }
}

variables {
  project    = "prod-1"
  region     = "europe-west3"
  image      = "projects/prod-1/global/images/strongroom-vault-0123456789ab"
  subnetwork = "vault"

  name              = "vault-prod"
  hostname          = "vault.example.net"
  pki_address       = "https://pki.example.net:8200"
  admins            = ["*.admins.example.net"]
  break_glass       = ["*.glass.example.net"]
  provisioner       = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
  backup_recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  threshold         = 1
  key_holders       = { alice = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75" }
}

run "the_defaults_open_nothing_to_every_address" {
  command = plan

  assert {
    condition     = length(google_compute_firewall.direct) == 0
    error_message = "A rule without a source admits every address."
  }

  assert {
    condition     = strcontains(output.node_config, "strict_egress") && !strcontains(output.node_config, "0.0.0.0/0")
    error_message = "The nodes may connect to every address."
  }

  assert {
    condition     = google_storage_bucket.backup.soft_delete_policy[0].retention_duration_seconds == 2592000
    error_message = "A node could destroy the backups."
  }
}

run "the_group_destroys_no_machine_by_itself" {
  command = plan

  assert {
    condition = (
      one(google_compute_region_instance_group_manager.node.instance_lifecycle_policy).default_action_on_failure == "DO_NOTHING" &&
      length(google_compute_region_instance_group_manager.node.auto_healing_policies) == 0
    )
    error_message = "The group would erase the disks of a stopped or sealed machine."
  }

  assert {
    condition = (
      one(google_compute_region_instance_group_manager.node.update_policy).type == "OPPORTUNISTIC" &&
      one(google_compute_region_instance_group_manager.node.update_policy).instance_redistribution_type == "NONE"
    )
    error_message = "The group would replace machines for a new template, or to even out the zones."
  }
}

run "a_node_leaves_when_the_group_deletes_its_machine" {
  command = plan

  assert {
    condition     = strcontains(output.node_config, "retire \"gcp\"") && !strcontains(output.node_config, "retire \"shutdown\"")
    error_message = "A node must leave when its machine is deleted, and stay when it is stopped."
  }

  assert {
    condition     = contains(google_project_iam_custom_role.node["project"].permissions, "compute.instanceGroupManagers.list")
    error_message = "A node cannot see that the group deletes its machine."
  }

  assert {
    condition     = google_compute_region_backend_service.api.connection_draining_timeout_sec == 90
    error_message = "A deletion must wait for the node, but not for minutes."
  }

  assert {
    condition     = google_compute_region_health_check.api.check_interval_sec * google_compute_region_health_check.api.unhealthy_threshold <= 10
    error_message = "The load balancer would send clients to a node that has left."
  }
}

run "the_settings_reach_the_machines_and_the_firewall" {
  command = plan

  variables {
    node_count      = 5
    data_disk_size  = 100
    labels          = { team = "security" }
    zones           = ["europe-west3-a", "europe-west3-b"]
    network_project = "network-1"
    monitoring      = ["10.9.0.0/24"]
    operators       = ["10.8.0.1"]
    operator_ca     = "projects/prod-1/secrets/operators/versions/2"
    egress          = ["db.example.net:5432"]
    extra_config    = "server { ui = true }"
    dns_record      = { zone = "internal" }
  }

  assert {
    condition = jsonencode({
      for name, rule in google_compute_firewall.direct : one(rule.allow).ports[0] => rule.source_ranges if name != "clients"
      }) == jsonencode({
      8200 = ["10.8.0.1/32"], 9810 = ["10.8.0.1/32", "10.9.0.0/24"], 9811 = ["10.8.0.1/32"]
    })
    error_message = "The operators or the monitoring cannot reach a port that they need."
  }

  assert {
    condition = (
      join(" ", one(google_compute_firewall.members.allow).ports) == "8200 8201 8220 9810" &&
      google_compute_firewall.members.project == "network-1"
    )
    error_message = "The members cannot reach each other."
  }

  assert {
    condition = join(" ", [
      for disk in google_compute_instance_template.node.disk : "${disk.disk_size_gb}/${disk.labels.team}"
    ]) == "16/security 100/security"
    error_message = "The machines must have a small boot disk and a data disk, both with the labels."
  }

  assert {
    condition = (
      google_compute_region_instance_group_manager.node.target_size == 5 &&
      google_compute_instance_template.node.metadata["strongroom-node-hcl"] == output.node_config &&
      strcontains(output.node_config, "ui = true")
    )
    error_message = "Five machines must get the further settings."
  }

  assert {
    condition     = one(keys(google_secret_manager_secret_iam_member.reference)) == "projects/prod-1/secrets/operators"
    error_message = "The nodes cannot read the operators' CA."
  }
}

run "only_the_clients_pass_the_load_balancer" {
  command = plan

  variables {
    clients = ["10.2.0.0/16"]
  }

  assert {
    condition = (
      google_compute_forwarding_rule.api.load_balancing_scheme == "INTERNAL" &&
      google_compute_forwarding_rule.api.ip_address == "10.1.0.9" &&
      strcontains(output.node_config, "virtual_ips  = [\"10.1.0.9\"]")
    )
    error_message = "The nodes do not see the clients' addresses, or do not accept the load balancer's."
  }

  assert {
    condition = (
      one(google_compute_firewall.direct["clients"].source_ranges) == "10.2.0.0/16" &&
      can(regex("api_clients *= \\[\"10.2.0.0/16\"]", output.node_config))
    )
    error_message = "The firewalls do not admit exactly the clients."
  }
}

run "the_port_for_clients_passes_the_load_balancer" {
  command = plan

  variables {
    clients     = ["10.2.0.0/16"]
    client_port = 8443
  }

  assert {
    condition = (
      google_compute_forwarding_rule.api.ports == toset(["8200", "8443"]) &&
      one(one(google_compute_firewall.direct["listener"].allow).ports) == "8443" &&
      one(google_compute_firewall.direct["listener"].source_ranges) == "10.2.0.0/16"
    )
    error_message = "The clients cannot reach their listener, or others can."
  }
}

run "a_port_for_clients_behind_a_proxy_is_refused" {
  command = plan

  variables {
    proxy_subnetwork = "proxies"
    client_port      = 8443
  }

  expect_failures = [google_compute_forwarding_rule.api]
}

run "a_proxy_subnetwork_selects_a_proxy_load_balancer" {
  command = plan

  variables {
    proxy_subnetwork = "proxies"
  }

  assert {
    condition = (
      google_compute_forwarding_rule.api.load_balancing_scheme == "INTERNAL_MANAGED" &&
      contains(google_compute_firewall.balancer.source_ranges, "10.1.0.0/24") && !strcontains(output.node_config, "virtual_ips")
    )
    error_message = "An existing cluster would get another load balancer or another node.hcl."
  }

  assert {
    condition     = terraform_data.guard["network"].triggers_replace == data.google_compute_subnetwork.node.self_link
    error_message = "The guard of an existing cluster would refuse this release."
  }
}

run "clients_behind_a_proxy_are_refused" {
  command = plan

  variables {
    proxy_subnetwork = "proxies"
    clients          = ["10.2.0.0/16"]
  }

  expect_failures = [google_compute_region_target_tcp_proxy.api]
}

run "nodes_that_would_ask_themselves_for_a_certificate_are_refused" {
  command = plan

  variables {
    pki_address = "https://vault.example.net:8200"
  }

  expect_failures = [google_compute_forwarding_rule.api]
}

run "a_first_vault_reads_its_certificate_from_a_secret" {
  command = plan

  variables {
    pki_address = null
    tls_secret  = "projects/prod-1/secrets/vault-tls"
  }

  assert {
    condition = (
      google_secret_manager_secret_iam_member.reference[var.tls_secret].role == "roles/secretmanager.secretAccessor" &&
      !strcontains(output.node_config, "issuer")
    )
    error_message = "The nodes must need no issuer, and may only read the secret."
  }
}

run "a_restore_starts_one_node_that_cannot_touch_the_shares" {
  command = plan

  variables {
    restore      = true
    clients      = ["10.2.0.0/16"]
    operators    = ["10.8.0.0/24"]
    tls_secret   = "projects/prod-1/secrets/vault-tls"
    existing_key = { id = "projects/keys-1/locations/europe/keyRings/old/cryptoKeys/unseal" }
  }

  assert {
    condition = (
      google_compute_region_instance_group_manager.node.target_size == 1 && !strcontains(output.node_config, "bootstrap")
    )
    error_message = "A restore needs a single node that does not initialise itself."
  }

  assert {
    condition     = one(google_compute_firewall.direct["clients"].source_ranges) == "10.8.0.0/24"
    error_message = "Clients could initialise the node."
  }

  assert {
    condition = (
      length(google_secret_manager_secret.share) == 2 && length(google_secret_manager_secret_iam_member.node) == 0 &&
      alltrue([for permission in google_project_iam_custom_role.node["project"].permissions : startswith(permission, "compute.")])
    )
    error_message = "The shares must stay, and the nodes must lose their access to them."
  }

  assert {
    condition = (
      length(google_kms_crypto_key.seal) == 0 &&
      can(regex("(?s)\"keys-1\".*\"europe\".*\"old\".*\"unseal\"", output.node_config)) &&
      alltrue([for grant in google_kms_crypto_key_iam_member.node : startswith(grant.role, "roles/")])
    )
    error_message = "The node cannot unseal with the key of another project."
  }
}

run "wrong_variables_are_refused" {
  command = plan

  variables {
    name             = "vault"
    project          = "123456789012"
    region           = "europe-west3-a"
    zones            = []
    image            = ""
    machine_type     = "Standard_D2s_v5"
    disk_type        = "local-ssd"
    subnetwork       = "regions/europe-west3/subnetworks/vault"
    proxy_subnetwork = ""
    network_project  = "Network"
    network_tags     = ["a_b"]
    labels           = { Team = "security" }
    dns_record       = { zone = "example.net." }
    existing_key     = { id = "projects/keys-1/locations/europe/keyRings/old/cryptoKeys/unseal/cryptoKeyVersions/1" }
    bucket_name      = "Backups"
    key_holders      = { "alice.m" = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75" }
  }

  expect_failures = [
    var.name, var.project, var.region, var.zones, var.image, var.machine_type, var.disk_type, var.subnetwork,
    var.proxy_subnetwork, var.network_project, var.network_tags, var.labels, var.dns_record, var.existing_key,
    var.bucket_name, var.key_holders,
  ]
}

run "variables_that_do_not_fit_together_are_refused" {
  command = plan

  variables {
    name           = "vault-google"
    data_disk_size = 100
    machine_type   = "c3-standard-4-lssd"
  }

  expect_failures = [google_storage_bucket.backup, google_compute_instance_template.node]
}

run "zones_of_another_region_are_refused" {
  command = plan

  variables {
    zones = ["europe-west1-b"]
  }

  expect_failures = [google_compute_region_instance_group_manager.node]
}

run "a_new_cluster_issues_its_certificates" {
  command = plan

  variables {
    pki_address = "https://vault.example.net:8200"
    tls_secret  = "projects/prod-1/secrets/vault-tls"
  }

  assert {
    condition     = strcontains(output.node_config, "hide_uninitialised")
    error_message = "Clients can reach the uninitialised nodes of a new cluster."
  }

  assert {
    condition = length(setsubtract(
      ["compute.instances.get", "iam.serviceAccounts.get"], google_project_iam_custom_role.node["project"].permissions,
    )) == 0
    error_message = "The cluster's auth method cannot verify a node."
  }
}
