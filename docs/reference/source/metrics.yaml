# The order of the metrics in ../metrics.md. A text here continues the metric's own help.

verification:
  hostcheck_verdict: The results are `pass`, `fail` and `unknown`.
  hostcheck_stage: The stages are `boot`, `run` and `member`.
  hostcheck_gate_open:
  hostcheck_check_status: >-
    The outcomes are `pass`, `fail`, `unknown`, `waived`, `pending` and `not-applicable`. Series with `alias_of` exist
    only [on request](#second-ids-of-controls).
  hostcheck_check_alias_status: >-
    `check` is the [second id](#second-ids-of-controls), and `alias_of` is the id on this host.
  hostcheck_checks:
  hostcheck_drift_total: Failures in the server's first 90 seconds do not count.
  hostcheck_announcements_total:
  hostcheck_listening:
  hostcheck_waiver_expiry_timestamp_seconds:
  hostcheck_last_run_timestamp_seconds:
  hostcheck_run_duration_seconds:

node:
  hostcheck_boot_phase_seconds: The phases are `firmware`, `loader`, `kernel`, `initrd` and `userspace`.
  hostcheck_boot_wait_seconds: These times are part of the phase `userspace`.
  hostcheck_expiry_timestamp_seconds: >-
    Each entry in the [list of what expires](expiry.md) has a series. `kind` is `certificate`, `ca`, `token`, `secret`,
    `license`, `waiver`, `software` or `other`.
  hostcheck_self_unseal: >-
    Only images with `self_unseal` have it. The guide lists [the conditions](../guides/self-unseal.md#if-a-node-is-not-ready).
  hostcheck_rekey_torn: It is absent while the node cannot check for a [torn rekey](../guides/key-holders.md#a-torn-rekey).
  hostcheck_shares_outstanding: >-
    `kind` is `unseal`, `recovery`, `wrapping-token`, `root-token`, or `unreadable` for a damaged file.
  hostcheck_tls_expiry_timestamp_seconds:
  hostcheck_role_missing_cas: It is 0 for a [role](../guides/roles.md#change-the-ca-of-the-roles) with a CA of its own.
  hostcheck_role_ca_expiry_timestamp_seconds:
  hostcheck_roles_readable: A node without an `auth` block has none of these three metrics.
  hostcheck_node_info:
  hostcheck_server_info: >-
    `known` is `false` if the release is newer than this hostcheck knows.
  hostcheck_server_support: The [states](alerts.md#the-age-of-the-software) are `supported`, `ended` and `unknown`.
  hostcheck_server_support_end_timestamp_seconds: Only some lines of Vault Enterprise have such a date.
  hostcheck_packages_timestamp_seconds: See [the age of the software](alerts.md#the-age-of-the-software).
  hostcheck_image_info:
  hostcheck_baseline_info:
  hostcheck_host_info:
  hostcheck_build_info:

disks:
  hostcheck_filesystem_size_bytes: >-
    `partition` is `data`, `audit` or `var`.
  hostcheck_filesystem_avail_bytes: It counts what is available to an unprivileged process.
  hostcheck_database_size_bytes: The file is `vault.db`. The metric is absent until the server has started.
  hostcheck_leases:
  hostcheck_leases_capacity:
  hostcheck_leases_warning: >-
    `limit` is `memory` or `disk`. `mount` adds the most leases.

membership:
  hostcheck_join_state: See the [states](../concepts/membership.md#states).
  hostcheck_join_since_timestamp_seconds:
  hostcheck_takeover_obstacles: See the [obstacles](../concepts/membership.md#a-node-that-could-not-become-active).
  hostcheck_takeover_unchecked:
  hostcheck_seal_change: See the [phases](../guides/seals.md#follow-the-progress).
  hostcheck_retire_state: See the [states](../concepts/membership.md#retirement).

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
  hostcheck_snapshot_ignored_archives: See the [reasons](backups.md#archives-that-are-ignored).
  hostcheck_snapshot_restored_timestamp_seconds:
  hostcheck_snapshot_restore_failed:
  hostcheck_recovery_evidence_timestamp_seconds: >-
    It requires the operator's API. `backup` is the newest archive that is in an object store or was fetched. `rehearsal` is
    the last rehearsal, unless it has failed or stayed sealed. `shares` is the date since which enough holders of a
    directory have proven their unseal keys.

logs:
  hostcheck_audit_filesystem_size_bytes:
  hostcheck_audit_filesystem_avail_bytes:
  hostcheck_audit_file_written_timestamp_seconds:
  hostcheck_audit_watched_timestamp_seconds:
  hostcheck_audit_unreadable_lines_total: Such lines are not JSON, or are longer than 4 MiB.
  hostcheck_root_token_uses_total:
  hostcheck_root_token_made_total:
  hostcheck_root_token_last_timestamp_seconds: The metric is absent if that has not happened.
  hostcheck_journal_newest_timestamp_seconds:
  hostcheck_journal_shipped_timestamp_seconds: The metric is absent if it has acknowledged none.
  hostcheck_journal_backlog_entries:
  hostcheck_outbound_refused_packets_total: >-
    You can [find out which](../guides/outbound.md#find-out-what-was-refused). The metric is absent on hosts that an
    earlier release hardened.

operator:
  hostcheck_operator_requests_total: >-
    `result` is `ok`, `failed`, or the reason for a refusal, such as `forbidden`. A failed TLS handshake has the
    operation `none`.
  hostcheck_operator_ca_expiry_timestamp_seconds:
