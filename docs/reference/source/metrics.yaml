# The order of the metrics in ../metrics.md. A text here continues the metric's own help.

verification:
  hostcheck_verdict: The results are `pass`, `fail` and `unknown`.
  hostcheck_stage: The stages are `boot`, `run` and `member`.
  hostcheck_gate_open:
  hostcheck_configure_failed:
  hostcheck_check_status:
  hostcheck_check_failed:
  hostcheck_checks:
  hostcheck_drift_total: The server's first 90 seconds do not count.
  hostcheck_announcements_total:
  hostcheck_listening:
  hostcheck_waiver_expiry_timestamp_seconds:
  hostcheck_last_run_timestamp_seconds:
  hostcheck_run_duration_seconds:

node:
  hostcheck_boot_phase_seconds:
  hostcheck_boot_wait_seconds:
  hostcheck_expiry_timestamp_seconds:
  hostcheck_self_unseal:
  hostcheck_rekey_torn:
  hostcheck_shares_outstanding:
  hostcheck_tls_expiry_timestamp_seconds:
  hostcheck_tls_fallback:
  hostcheck_role_missing_cas:
  hostcheck_role_ca_expiry_timestamp_seconds:
  hostcheck_roles_readable:
  hostcheck_node_info:
  hostcheck_server_state: >-
    The states are `active`, `standby`, `leaderless`, `sealed`, `uninitialized`, `removed`, `recovery`, `down`, and `unknown` for a
    server that does not respond.
  hostcheck_has_joined:
  hostcheck_server_info:
  hostcheck_server_support: The states are `supported`, `ended` and `unknown`.
  hostcheck_server_support_end_timestamp_seconds:
  hostcheck_packages_timestamp_seconds:
  hostcheck_image_info:
  hostcheck_baseline_info:
  hostcheck_host_info:
  hostcheck_build_info:
  hostcheck_filesystem_size_bytes: The partitions are `data`, `audit` and `var`.
  hostcheck_filesystem_avail_bytes:
  hostcheck_database_size_bytes:
  hostcheck_leases:
  hostcheck_leases_capacity:
  hostcheck_leases_warning: "`limit` is `memory` or `disk`."
  hostcheck_outbound_refused_packets_total:
  hostcheck_operator_requests_total:
  hostcheck_operator_ca_expiry_timestamp_seconds:

membership:
  hostcheck_join_state:
  hostcheck_join_since_timestamp_seconds:
  hostcheck_join_unreachable_member:
  hostcheck_takeover_obstacles:
  hostcheck_takeover_unchecked:
  hostcheck_seal_change:
  hostcheck_seal_failing:
  hostcheck_retire_state:

backups:
  hostcheck_snapshot_active:
  hostcheck_snapshot_last_run_timestamp_seconds:
  hostcheck_snapshot_run_failed:
  hostcheck_snapshot_duration_seconds:
  hostcheck_snapshot_taken_timestamp_seconds:
  hostcheck_snapshot_verified_timestamp_seconds:
  hostcheck_snapshot_size_bytes:
  hostcheck_snapshot_info:
  hostcheck_snapshot_failed:
  hostcheck_snapshot_ignored_archives:
  hostcheck_snapshot_restored_timestamp_seconds:
  hostcheck_snapshot_restore_failed:
  hostcheck_recovery_evidence_timestamp_seconds: The evidence is `backup`, `rehearsal` or `shares`.

logs:
  hostcheck_audit_filesystem_size_bytes:
  hostcheck_audit_filesystem_avail_bytes:
  hostcheck_audit_file_written_timestamp_seconds:
  hostcheck_audit_outbox_timestamp_seconds:
  hostcheck_audit_sealing:
  hostcheck_audit_stores:
  hostcheck_audit_only_here_timestamp_seconds:
  hostcheck_audit_seal_failed:
  hostcheck_audit_upload_failed:
  hostcheck_audit_upload_waiting_pieces:
  hostcheck_audit_lost_pieces_total:
  hostcheck_audit_lost_bytes_total:
  hostcheck_audit_lost_timestamp_seconds:
  hostcheck_audit_watched_timestamp_seconds:
  hostcheck_audit_unreadable_lines_total:
  hostcheck_root_token_uses_total:
  hostcheck_root_token_made_total:
  hostcheck_root_token_last_timestamp_seconds:
  hostcheck_journal_newest_timestamp_seconds:
  hostcheck_journal_shipped_timestamp_seconds:
  hostcheck_journal_backlog_entries:
