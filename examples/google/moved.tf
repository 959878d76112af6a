# These blocks migrate a state whose resources are outside module.vault. Without them, Terraform would plan to destroy that
# cluster. A new cluster does not need this file.

moved {
  from = google_compute_instance_template.node
  to   = module.vault.google_compute_instance_template.node
}

moved {
  from = google_compute_region_instance_group_manager.node
  to   = module.vault.google_compute_region_instance_group_manager.node
}

moved {
  from = google_service_account.node
  to   = module.vault.google_service_account.node
}

moved {
  from = google_project_iam_custom_role.node
  to   = module.vault.google_project_iam_custom_role.node
}

moved {
  from = google_project_iam_member.node
  to   = module.vault.google_project_iam_member.node
}

moved {
  from = google_kms_crypto_key_iam_member.node
  to   = module.vault.google_kms_crypto_key_iam_member.node["seal"]
}

moved {
  from = google_storage_bucket_iam_member.node
  to   = module.vault.google_storage_bucket_iam_member.node
}

moved {
  from = google_secret_manager_secret_iam_member.node
  to   = module.vault.google_secret_manager_secret_iam_member.node
}

moved {
  from = time_sleep.permissions
  to   = module.vault.time_sleep.permissions
}

moved {
  from = google_kms_key_ring.seal
  to   = module.vault.google_kms_key_ring.seal[0]
}

moved {
  from = google_kms_crypto_key.seal
  to   = module.vault.google_kms_crypto_key.seal[0]
}

moved {
  from = google_storage_bucket.backup
  to   = module.vault.google_storage_bucket.backup
}

moved {
  from = google_secret_manager_secret.share
  to   = module.vault.google_secret_manager_secret.share
}

moved {
  from = google_compute_region_health_check.api
  to   = module.vault.google_compute_region_health_check.api
}

moved {
  from = google_compute_region_backend_service.api
  to   = module.vault.google_compute_region_backend_service.api
}

moved {
  from = google_compute_region_target_tcp_proxy.api
  to   = module.vault.google_compute_region_target_tcp_proxy.api
}

moved {
  from = google_compute_forwarding_rule.api
  to   = module.vault.google_compute_forwarding_rule.api
}

moved {
  from = google_compute_firewall.balancer
  to   = module.vault.google_compute_firewall.balancer
}

moved {
  from = google_compute_firewall.members
  to   = module.vault.google_compute_firewall.members
}

moved {
  from = google_compute_firewall.monitoring
  to   = module.vault.google_compute_firewall.direct["monitoring"]
}
