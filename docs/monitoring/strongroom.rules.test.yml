rule_files: [strongroom.rules.yml]
evaluation_interval: 1m
group_eval_order: [strongroom-service, strongroom-clusters, strongroom-nodes, strongroom-expiry, strongroom-disks, strongroom-logs, strongroom-cluster-alerts]

tests:
  # Three nodes of one cluster: one fails with its gate closed, one drifts, one has another baseline.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="eu", node_id="a", seal="transit"}', values: '1x300'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="eu", node_id="b", seal="transit"}', values: '1x300'}
      - {series: 'hostcheck_node_info{instance="n3", cluster="eu", node_id="c", seal="transit"}', values: '1x300'}
      - {series: 'hostcheck_verdict{instance="n1", hostcheck_verdict="pass"}', values: '1x300'}
      - {series: 'hostcheck_verdict{instance="n2", hostcheck_verdict="pass"}', values: '1x4 0x296'}
      - {series: 'hostcheck_verdict{instance="n3", hostcheck_verdict="pass"}', values: '1x300'}
      - {series: 'hostcheck_check_failed{instance="n2", check="ssh-absent", severity="must"}', values: '_x5 1x295'}
      - {series: 'hostcheck_check_failed{instance="n2", check="memory-swap-off", severity="must"}', values: '_x5 1x295'}
      - {series: 'hostcheck_check_failed{instance="n2", check="data-encrypted", severity="should"}', values: '1x300'}
      - {series: 'hostcheck_check_failed{instance="n3", check="data-encrypted", severity="should"}', values: '1x300'}
      - {series: 'hostcheck_gate_open{instance="n1"}', values: '1x300'}
      - {series: 'hostcheck_gate_open{instance="n2"}', values: '1x4 0x296'}
      - {series: 'hostcheck_drift_total{instance="n3", check="memory-swap-off"}', values: '0x9 1x291'}
      - {series: 'hostcheck_drift_total{instance="n1", check="api-autopilot-healthy"}', values: '0x9 1x291'}
      - {series: 'hostcheck_baseline_info{instance="n1", digest="d1"}', values: '1x300'}
      - {series: 'hostcheck_baseline_info{instance="n2", digest="d1"}', values: '1x300'}
      - {series: 'hostcheck_baseline_info{instance="n3", digest="d2"}', values: '1x300'}
      - {series: 'hostcheck_image_info{instance="n1", root_hash="r1"}', values: '1x300'}
      - {series: 'hostcheck_image_info{instance="n3", root_hash="r2"}', values: '1x300'}
    promql_expr_test:
      - expr: cluster:hostcheck_nodes:count
        eval_time: 8m
        exp_samples: [{labels: 'cluster:hostcheck_nodes:count{cluster="eu"}', value: 3}]
      - expr: cluster:hostcheck_nodes_passing:sum
        eval_time: 8m
        exp_samples: [{labels: 'cluster:hostcheck_nodes_passing:sum{cluster="eu"}', value: 2}]
      - expr: cluster:hostcheck_baselines:count
        eval_time: 8m
        exp_samples: [{labels: 'cluster:hostcheck_baselines:count{cluster="eu"}', value: 2}]
      - expr: cluster:hostcheck_images:count
        eval_time: 8m
        exp_samples: [{labels: 'cluster:hostcheck_images:count{cluster="eu"}', value: 2}]
    alert_rule_test:
      - {alertname: StrongroomNodeNotVerified, eval_time: 6m}
      - alertname: StrongroomNodeNotVerified
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n2, hostcheck_verdict: pass}
            exp_annotations:
              summary: "n2 does not pass its verification: memory-swap-off, ssh-absent"
              description: "The reasons and fixes are at https://n2/report. See imagebuild help node-down."
      - {alertname: StrongroomGateClosed, eval_time: 6m}
      - alertname: StrongroomGateClosed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n2}
            exp_annotations:
              summary: "n2 keeps its server down: the gate is closed by memory-swap-off, ssh-absent"
              description: "The node failed verification at boot. A new node from the same image may fail too, so read the report before you replace it. See imagebuild help node-down."
      - {alertname: StrongroomDrift, eval_time: 8m}
      - alertname: StrongroomDrift
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n3, check: memory-swap-off}
            exp_annotations:
              summary: memory-swap-off has drifted on n3
              description: "The control has failed, or could not be checked, as on a slow server. The node's report says which. If it has failed, find out what changed it before you replace the node. See imagebuild help drift."
      - {alertname: StrongroomDrift, eval_time: 40m}
      - {alertname: StrongroomMixedBaselines, eval_time: 3h}
      - alertname: StrongroomMixedBaselines
        eval_time: 4h10m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: eu}
            exp_annotations:
              summary: 2 baselines in the cluster eu
              description: "The nodes are verified against different baselines. A rollout has stopped halfway, or a node was started from another image. See imagebuild help upgrade-stopped."

  # Two nodes fail different controls, and one of them has no certificate.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_verdict{job="strongroom", instance="[2001:db8::1]:9810", hostcheck_verdict="pass"}', values: '0x5'}
      - {series: 'hostcheck_check_failed{job="strongroom", instance="[2001:db8::1]:9810", check="ssh-absent", severity="must"}', values: '1x5'}
      - {series: 'hostcheck_configure_failed{job="strongroom", instance="[2001:db8::1]:9810"}', values: '0x5'}
      - {series: 'hostcheck_configure_failed{job="strongroom-failures", instance="n2"}', values: '1x5'}
      - {series: 'hostcheck_verdict{job="strongroom-failures", instance="n2", hostcheck_verdict="pass"}', values: '0x5'}
      - {series: 'hostcheck_check_failed{job="strongroom-failures", instance="n2", check="vault-key-path-protected", severity="must"}', values: '1x5'}
    alert_rule_test:
      - alertname: StrongroomNodeNotVerified
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: strongroom, instance: "[2001:db8::1]:9810", hostcheck_verdict: pass}
            exp_annotations:
              summary: "[2001:db8::1]:9810 does not pass its verification: ssh-absent"
              description: "The reasons and fixes are at https://[2001:db8::1]:9810/report. See imagebuild help node-down."
          - exp_labels: {severity: critical, job: strongroom-failures, instance: n2, hostcheck_verdict: pass}
            exp_annotations:
              summary: "n2 does not pass its verification, because hostcheck configure has failed: vault-key-path-protected"
              description: "The reasons and fixes are at http://n2/report. See imagebuild help node-down."

  # One cluster whose nodes have one baseline: silence.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="us"}', values: '1x300'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="us"}', values: '1x300'}
      - {series: 'hostcheck_baseline_info{instance="n1", digest="d1"}', values: '1x300'}
      - {series: 'hostcheck_baseline_info{instance="n2", digest="d1"}', values: '1x300'}
    alert_rule_test:
      - {alertname: StrongroomMixedBaselines, eval_time: 5h}

  # A node that waits for its cluster, one that came in, and one that has no join block.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_join_state{instance="n1", hostcheck_join_state="ready"}', values: '0x30'}
      - {series: 'hostcheck_join_since_timestamp_seconds{instance="n1"}', values: '60x30'}
      - {series: 'hostcheck_join_state{instance="n2", hostcheck_join_state="ready"}', values: '1x30'}
      - {series: 'hostcheck_join_since_timestamp_seconds{instance="n2"}', values: '60x30'}
      - {series: 'hostcheck_gate_open{instance="n3"}', values: '1x30'}
    alert_rule_test:
      - {alertname: StrongroomJoinStuck, eval_time: 10m}
      - alertname: StrongroomJoinStuck
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, hostcheck_join_state: ready}
            exp_annotations:
              summary: n1 has not joined its cluster
              description: "The node has been in the same join state for more than ten minutes. Its report contains the reason, which imagebuild help join-states explains."

  # A node that lacks a plugin, and one that has kept its disabled seal.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_takeover_obstacles{instance="n1", kind="plugins"}', values: '1x300'}
      - {series: 'hostcheck_takeover_obstacles{instance="n1", kind="audit"}', values: '0x300'}
      - {series: 'hostcheck_seal_change{instance="n2", phase="pending"}', values: '1x30 0x270'}
      - {series: 'hostcheck_seal_change{instance="n2", phase="done"}', values: '0x30 1x270'}
    alert_rule_test:
      - alertname: StrongroomCannotTakeOver
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, kind: plugins}
            exp_annotations:
              summary: n1 could not take over as the active node (plugins)
              description: "Its report lists what would fail or be lost, and the remedy, in join.obstacles. See imagebuild help join-states."
      - {alertname: StrongroomSealChangeUnfinished, eval_time: 4h}
      - alertname: StrongroomSealChangeUnfinished
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: warning, instance: n2, phase: done}
            exp_annotations:
              summary: n2 has not finished the change of its seal
              description: "The server does not unseal itself after a restart until the change is finished. For the steps, see imagebuild help change-seal."

  # A node that its cluster cannot lose, one that went in time, and one that is not to go.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_retire_state{instance="n1", hostcheck_retire_state="leaving"}', values: '1x30'}
      - {series: 'hostcheck_retire_state{instance="n2", hostcheck_retire_state="leaving"}', values: '1x5 0x25'}
      - {series: 'hostcheck_retire_state{instance="n3", hostcheck_retire_state="watching"}', values: '1x30'}
    alert_rule_test:
      - {alertname: StrongroomRetirementHeld, eval_time: 14m}
      - alertname: StrongroomRetirementHeld
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, hostcheck_retire_state: leaving}
            exp_annotations:
              summary: n1 cannot complete or watch for its retirement (leaving)
              description: "The cluster cannot lose the node, or its server or the cloud does not respond. The journal contains the reason, and imagebuild help retirement explains each state."

  # An agent that is away, one that hangs, and one that works.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", instance="n1"}', values: '1 0x20'}
      - {series: 'up{job="strongroom", instance="n2"}', values: '1x20'}
      - {series: 'hostcheck_last_run_timestamp_seconds{job="strongroom", instance="n2"}', values: '60x20'}
      - {series: 'up{job="strongroom", instance="n3"}', values: '1x20'}
      - {series: 'hostcheck_last_run_timestamp_seconds{job="strongroom", instance="n3"}', values: '0+60x20'}
    alert_rule_test:
      - {alertname: StrongroomAgentSilent, eval_time: 2m}
      - alertname: StrongroomAgentSilent
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: strongroom, instance: n1}
            exp_annotations: {summary: The agent of n1 is not reporting, description: "The agent is unreachable, or has not verified its node for five minutes. See imagebuild help node-down."}
          - exp_labels: {severity: warning, job: strongroom, instance: n2}
            exp_annotations: {summary: The agent of n2 is not reporting, description: "The agent is unreachable, or has not verified its node for five minutes. See imagebuild help node-down."}

  - interval: 1m
    input_series:
      - {series: 'hostcheck_check_status{instance="n1", check="upgrade-not-fallen-back", hostcheck_check_status="fail"}', values: '1x2'}
      - {series: 'hostcheck_check_status{instance="n2", check="upgrade-not-fallen-back", hostcheck_check_status="pass"}', values: '1x2'}
      - {series: 'hostcheck_check_status{instance="n2", check="data-encrypted", hostcheck_check_status="fail"}', values: '1x2'}
    alert_rule_test:
      - alertname: StrongroomUpgradeFellBack
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, check: upgrade-not-fallen-back, hostcheck_check_status: fail}
            exp_annotations: {summary: The upgrade of n1 has failed, description: "The node has returned to its previous image. The control upgrade-not-fallen-back in its report names the bad image and the reason. See imagebuild help upgrade-stopped."}

  # The agent of n2 repairs the fault.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_check_status{instance="n1", check="api-audit-devices-two", hostcheck_check_status="fail"}', values: '1x6'}
      - {series: 'hostcheck_check_status{instance="n2", check="api-audit-devices-two", hostcheck_check_status="fail"}', values: '1 stale'}
      - {series: 'hostcheck_check_status{instance="n2", check="api-audit-devices-two", hostcheck_check_status="pass"}', values: '_ 1x5'}
    alert_rule_test:
      - {alertname: StrongroomAuditDeviceMissing, eval_time: 4m}
      - alertname: StrongroomAuditDeviceMissing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, check: api-audit-devices-two, hostcheck_check_status: fail}
            exp_annotations: {summary: The server of n1 lacks an audit device, description: "The cluster has too few audit devices, or the active server has not opened one. The control api-audit-devices-two in the report says which. See imagebuild help unopened-audit-device."}

  # Ends two weeks and a minute, and two weeks less a minute, from the beginning.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_waiver_expiry_timestamp_seconds{instance="n1", check="ssh-absent"}', values: '1209660x5'}
      - {series: 'hostcheck_tls_expiry_timestamp_seconds{instance="n1", certificate="node"}', values: '1209660x5'}
      - {series: 'hostcheck_tls_expiry_timestamp_seconds{instance="n1", certificate="ca"}', values: '9999999x5'}
    alert_rule_test:
      - {alertname: StrongroomWaiverEnds, eval_time: 1m}
      - alertname: StrongroomWaiverEnds
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, check: ssh-absent}
            exp_annotations: {summary: "The waiver for ssh-absent on n1 expires within two weeks, or has expired", description: "After that date the control fails and no new node can join. Members keep serving. A waiver is part of the image, so bake a new image. See imagebuild help waivers."}
      - {alertname: StrongroomCertificateEnds, eval_time: 1m}
      - alertname: StrongroomCertificateEnds
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, certificate: node}
            exp_annotations: {summary: The node certificate of n1 expires within two weeks, description: "imagebuild status shows the date and the remedy: see imagebuild help expires-soon."}

  - interval: 1m
    input_series:
      - {series: 'hostcheck_role_missing_cas{instance="n1", role="admins"}', values: '0 1x9 0x10'}
      - {series: 'hostcheck_role_missing_cas{instance="n1", role="break-glass"}', values: '0x20'}
      - {series: 'hostcheck_role_ca_expiry_timestamp_seconds{instance="n1", role="admins"}', values: '2592060x20'}
      - {series: 'hostcheck_role_ca_expiry_timestamp_seconds{instance="n1", role="break-glass"}', values: '9999999x20'}
      - {series: 'hostcheck_roles_readable{instance="n1"}', values: '0x20'}
      - {series: 'hostcheck_roles_readable{instance="n2"}', values: '0x3 1x16'}
    alert_rule_test:
      - {alertname: StrongroomRoleLacksCA, eval_time: 5m}
      - alertname: StrongroomRoleLacksCA
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n1, role: admins}
            exp_annotations: {summary: "The login role admins lacks a CA that n1 uses", description: "Certificates of that CA cannot log in with this role. Add the CA with imagebuild roles trust before you use it: see imagebuild help login-roles."}
      - {alertname: StrongroomRoleCAEnds, eval_time: 1m}
      - alertname: StrongroomRoleCAEnds
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, role: admins}
            exp_annotations: {summary: "A CA of the login role admins that n1 has read expires within 30 days, or has expired", description: "After that date its certificates cannot log in. Change the CA, or remove it if nobody uses it: see imagebuild help change-root-ca."}
      - {alertname: StrongroomRolesUnreadable, eval_time: 14m}
      - alertname: StrongroomRolesUnreadable
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: "The agent of n1 cannot read the login roles", description: "It has lost its own login (see imagebuild help lost-logins), or its policy is that of an earlier release (imagebuild roles install)."}
      - {alertname: StrongroomRoleLacksCA, eval_time: 12m}

  - interval: 1m
    input_series:
      - {series: 'vault_core_license_expiration_time_epoch{instance="n1"}', values: '2592060x5'}
      - {series: 'vault_core_license_expiration_time_epoch{instance="n2"}', values: '9999999x5'}
    alert_rule_test:
      - {alertname: StrongroomLicenseEnds, eval_time: 1m}
      - alertname: StrongroomLicenseEnds
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations:
              summary: "The licence of Vault Enterprise on n1 expires within a month, or has expired"
              description: "Releases that were built after the expiry date do not start. After the termination date, no server can be unsealed. See imagebuild help expires-soon."

  # The active node changes, and the figure with it. Another cluster is well, and hides nothing.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_node_info{job="strongroom", instance="n1", cluster="eu", node_id="a", seal="transit"}', values: '1x45'}
      - {series: 'hostcheck_node_info{job="strongroom", instance="n2", cluster="us", node_id="b", seal="transit"}', values: '1x45'}
      - {series: 'vault_autopilot_failure_tolerance{job="vault", instance="n1"}', values: '1x5 0x40'}
      - {series: 'vault_autopilot_failure_tolerance{job="vault", instance="n2"}', values: '1x45'}
    alert_rule_test:
      - {alertname: StrongroomToleranceLow, eval_time: 30m}
      - alertname: StrongroomToleranceLow
        eval_time: 38m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: eu}
            exp_annotations: {summary: The cluster eu cannot survive another failure, description: "Autopilot's failure tolerance has been 0 for half an hour. Do not remove a healthy node until it is 1 again: see imagebuild help node-down."}

  # The test's clock begins at 0, so old dates are negative. One member of eu knows of a recent copy.
  - interval: 5m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="eu"}', values: '1x40'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="eu"}', values: '1x40'}
      - {series: 'hostcheck_node_info{instance="n3", cluster="us"}', values: '1x40'}
      - {series: 'hostcheck_recovery_evidence_timestamp_seconds{instance="n1", evidence="backup"}', values: '-300000+0x40'}
      - {series: 'hostcheck_recovery_evidence_timestamp_seconds{instance="n2", evidence="backup"}', values: '60x40'}
      - {series: 'hostcheck_recovery_evidence_timestamp_seconds{instance="n1", evidence="shares"}', values: '-8000000+0x40'}
      - {series: 'hostcheck_recovery_evidence_timestamp_seconds{instance="n3", evidence="backup"}', values: '-300000+0x40'}
      - {series: 'hostcheck_recovery_evidence_timestamp_seconds{instance="n3", evidence="shares"}', values: '-300000+0x40'}
      - {series: 'hostcheck_recovery_evidence_timestamp_seconds{instance="n3", evidence="rehearsal"}', values: '-8000000+0x40'}
    alert_rule_test:
      - {alertname: StrongroomRecoveryUnproven, eval_time: 1h}
      - alertname: StrongroomRecoveryUnproven
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, cluster: eu, evidence: shares}
            exp_annotations:
              summary: "The cluster eu lacks recent evidence for a restore: shares"
              description: "The nodes know of no backup away from them in the last three days, or of too few key shares that were proven in the last 90 days. imagebuild status says what to do. See imagebuild help recoverable."
          - exp_labels: {severity: warning, cluster: us, evidence: backup}
            exp_annotations:
              summary: "The cluster us lacks recent evidence for a restore: backup"
              description: "The nodes know of no backup away from them in the last three days, or of too few key shares that were proven in the last 90 days. imagebuild status says what to do. See imagebuild help recoverable."

  # The leader's sinks: one has had no backup since the beginning, the other one gets one every hour; a node that led before knows of an older one. A
  # second cluster leads without any. The last rehearsal from one sink failed; what a node that leads no more says of it does not count.
  - interval: 5m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="eu", node_id="a", seal="transit"}', values: '1x360'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="eu", node_id="b", seal="transit"}', values: '1x360'}
      - {series: 'hostcheck_node_info{instance="n3", cluster="us", node_id="c", seal="transit"}', values: '1x360'}
      - {series: 'hostcheck_snapshot_active{instance="n1"}', values: '1x360'}
      - {series: 'hostcheck_snapshot_active{instance="n2"}', values: '0x360'}
      - {series: 'hostcheck_snapshot_active{instance="n3"}', values: '1x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n1", sink="s3:a"}', values: '60x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n1", sink="s3:b"}', values: '0+300x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n2", sink="s3:b"}', values: '1x360'}
      - {series: 'hostcheck_snapshot_restore_failed{instance="n1", sink="s3:a"}', values: '0x360'}
      - {series: 'hostcheck_snapshot_restore_failed{instance="n1", sink="s3:b"}', values: '0x110 1x250'}
      - {series: 'hostcheck_snapshot_restore_failed{instance="n2", sink="s3:a"}', values: '1x360'}
    alert_rule_test:
      - {alertname: StrongroomSnapshotOld, eval_time: 24h}
      - alertname: StrongroomSnapshotOld
        eval_time: 26h
        exp_alerts:
          - exp_labels: {severity: critical, cluster: eu, sink: "s3:a"}
            exp_annotations:
              summary: "The newest backup of the cluster eu in s3:a is older than a day"
              description: "No backup has been verified since, or the active node's clock is ahead. The journal of hostcheck-snapshot.service says why a backup has failed. See imagebuild help backup-fails."
      - {alertname: StrongroomSnapshotNone, eval_time: 1h}
      - alertname: StrongroomSnapshotNone
        eval_time: 4h
        exp_alerts:
          - exp_labels: {severity: critical, instance: n3}
            exp_annotations:
              summary: "n3 is the active node, and has found no backup of its cluster"
              description: "No sink in its node.hcl contains a verified backup of this cluster. The journal of hostcheck-snapshot.service says why. See imagebuild help backup-fails."
      - {alertname: StrongroomRestoreFailed, eval_time: 9h}
      - alertname: StrongroomRestoreFailed
        eval_time: 12h
        exp_alerts:
          - exp_labels: {severity: critical, cluster: eu, sink: "s3:b"}
            exp_annotations:
              summary: "The last restore test of eu from s3:b has failed"
              description: "The backup may be unusable. The result next to the backup (BACKUP.restored.json) contains the reason. See imagebuild help restore-test."

  # No date in the future silences the alert: neither that of the active node (s3:a), nor that of a former one (s3:b, s3:c), not even once it has
  # arrived (s3:d). Nor does it raise the alert for a sink with a recent backup (s3:e).
  - interval: 5m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="eu"}', values: '1x360'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="eu"}', values: '1x360'}
      - {series: 'hostcheck_snapshot_active{instance="n1"}', values: '1x360'}
      - {series: 'hostcheck_snapshot_active{instance="n2"}', values: '0x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n1", sink="s3:a"}', values: '31536000x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n1", sink="s3:b"}', values: '60x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n2", sink="s3:b"}', values: '31536000x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n2", sink="s3:c"}', values: '31536000x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n1", sink="s3:d"}', values: '60x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n2", sink="s3:d"}', values: '80000x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n1", sink="s3:e"}', values: '0+300x360'}
      - {series: 'hostcheck_snapshot_verified_timestamp_seconds{instance="n2", sink="s3:e"}', values: '31536000x360'}
    alert_rule_test:
      - alertname: StrongroomSnapshotOld
        eval_time: 26h
        exp_alerts:
          - exp_labels: {severity: critical, cluster: eu, sink: "s3:a"}
            exp_annotations:
              summary: "The newest backup of the cluster eu in s3:a is older than a day"
              description: "No backup has been verified since, or the active node's clock is ahead. The journal of hostcheck-snapshot.service says why a backup has failed. See imagebuild help backup-fails."
          - exp_labels: {severity: critical, cluster: eu, sink: "s3:b"}
            exp_annotations:
              summary: "The newest backup of the cluster eu in s3:b is older than a day"
              description: "No backup has been verified since, or the active node's clock is ahead. The journal of hostcheck-snapshot.service says why a backup has failed. See imagebuild help backup-fails."
          - exp_labels: {severity: critical, cluster: eu, sink: "s3:c"}
            exp_annotations:
              summary: "The newest backup of the cluster eu in s3:c is older than a day"
              description: "No backup has been verified since, or the active node's clock is ahead. The journal of hostcheck-snapshot.service says why a backup has failed. See imagebuild help backup-fails."
          - exp_labels: {severity: critical, cluster: eu, sink: "s3:d"}
            exp_annotations:
              summary: "The newest backup of the cluster eu in s3:d is older than a day"
              description: "No backup has been verified since, or the active node's clock is ahead. The journal of hostcheck-snapshot.service says why a backup has failed. See imagebuild help backup-fails."

  # The active node n1 fails for one sink and finds another cluster's archives in it. What the former active node n2 knew does not count. The runs
  # of n3 fail before they reach a sink.
  - interval: 5m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="eu"}', values: '1x40'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="eu"}', values: '1x40'}
      - {series: 'hostcheck_snapshot_active{instance="n1"}', values: '1x40'}
      - {series: 'hostcheck_snapshot_active{instance="n2"}', values: '0x40'}
      - {series: 'hostcheck_snapshot_failed{instance="n1", sink="s3:a"}', values: '1x40'}
      - {series: 'hostcheck_snapshot_failed{instance="n1", sink="s3:b"}', values: '0x40'}
      - {series: 'hostcheck_snapshot_failed{instance="n2", sink="s3:b"}', values: '1x40'}
      - {series: 'hostcheck_snapshot_run_failed{instance="n3"}', values: '1x40'}
      - {series: 'hostcheck_snapshot_ignored_archives{instance="n1", sink="s3:a", reason="other_cluster"}', values: '7x40'}
      - {series: 'hostcheck_snapshot_ignored_archives{instance="n1", sink="s3:a", reason="other_lineage"}', values: '9x40'}
      - {series: 'hostcheck_snapshot_ignored_archives{instance="n1", sink="s3:a", reason="wrong_date"}', values: '0x40'}
      - {series: 'hostcheck_snapshot_ignored_archives{instance="n2", sink="s3:a", reason="wrong_date"}', values: '1x40'}
    alert_rule_test:
      - {alertname: StrongroomSnapshotFailing, eval_time: 1h}
      - alertname: StrongroomSnapshotFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, sink: "s3:a"}
            exp_annotations:
              summary: "The backups of n1 have been failing for two hours"
              description: "The runs of hostcheck-snapshot.service fail, and its journal says why. A clock that is wrong by more than the life of a certificate also causes this. See imagebuild help backup-fails."
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations:
              summary: "The backups of n3 have been failing for two hours"
              description: "The runs of hostcheck-snapshot.service fail, and its journal says why. A clock that is wrong by more than the life of a certificate also causes this. See imagebuild help backup-fails."
      - {alertname: StrongroomSnapshotIgnored, eval_time: 30m}
      - alertname: StrongroomSnapshotIgnored
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, cluster: eu, sink: "s3:a", reason: other_cluster}
            exp_annotations:
              summary: "s3:a contains 7 backups named eu that are left alone: other_cluster"
              description: "They are neither counted as backups nor deleted. The journal of hostcheck-snapshot.service names them, and imagebuild help backup-fails says what to do."

  # n1 has a byte less than a tenth, until its disk is enlarged; n2 has a tenth, and a full audit partition.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_filesystem_size_bytes{instance="n1", partition="data"}', values: '1000x20 4000x10'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n1", partition="data"}', values: '100x5 99x14 3099x10'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n1", partition="var"}', values: '1000x30'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n1", partition="var"}', values: '100x5 99x25'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n2", partition="data"}', values: '1000x30'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="data"}', values: '100x30'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n2", partition="var"}', values: '1000x30'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="var"}', values: '100x30'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n2", partition="audit"}', values: '1000x30'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="audit"}', values: '0x30'}
    alert_rule_test:
      - {alertname: StrongroomDataPartitionFull, eval_time: 10m}
      - alertname: StrongroomDataPartitionFull
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n1, partition: data}
            exp_annotations:
              summary: "The data partition of n1 is nearly full"
              description: "Less than a tenth is free. A server that cannot write leaves the quorum, and the other nodes have the same data. Enlarge the disks: see imagebuild help disk-alerts."
      - {alertname: StrongroomDataPartitionFull, eval_time: 25m}
      - {alertname: StrongroomVarPartitionFull, eval_time: 10m}
      - alertname: StrongroomVarPartitionFull
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, partition: var}
            exp_annotations:
              summary: "/var of n1 is nearly full"
              description: "Less than a tenth is free. It holds the journal, the node's state and the backups of a file sink: see imagebuild help disk-alerts."

  # n1 would be full in two days, and n2 in three weeks. n3 is new, and has received a database that fills a fifth of its partition.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_filesystem_size_bytes{instance="n1", partition="data"}', values: '100000x200'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n1", partition="data"}', values: '60000-20x200'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n2", partition="data"}', values: '100000x200'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="data"}', values: '60000-2x200'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n3", partition="data"}', values: '100000x200'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n3", partition="data"}', values: '100000x5 80000x195'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n3", partition="audit"}', values: '100000x200'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n3", partition="audit"}', values: '60000-20x200'}
    alert_rule_test:
      - {alertname: StrongroomDataPartitionFillingUp, eval_time: 30m}
      - alertname: StrongroomDataPartitionFillingUp
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, partition: data}
            exp_annotations:
              summary: "The data partition of n1 will be full within four days"
              description: "The forecast is based on the last six hours. Find what writes so much, such as leases that never expire, or enlarge the disks: see imagebuild help disk-alerts."

  # The seal of n1 fails for good, and the seal of n2 for three minutes.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_seal_failing{instance="n1", seal="awskms", key="alias/unseal"}', values: '1x10'}
      - {series: 'hostcheck_seal_failing{instance="n2", seal="awskms", key="alias/unseal"}', values: '1x2 0x7'}
    alert_rule_test:
      - alertname: StrongroomSealFails
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n1, seal: awskms, key: alias/unseal}
            exp_annotations:
              summary: "The seal of n1 cannot use its key alias/unseal"
              description: "Restart no server, because it would stay sealed. Restore the key or the access to it: see imagebuild help seal-fails."

  # n1 warns for ten minutes. n2 has seen no mount create leases, and n3 does not warn.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_leases_warning{instance="n1", limit="memory", mount="auth/approle/"}', values: '1x10 stale'}
      - {series: 'hostcheck_leases_warning{instance="n2", limit="disk"}', values: '1x10 stale'}
      - {series: 'hostcheck_leases{instance="n3"}', values: '100000x20'}
    alert_rule_test:
      - alertname: StrongroomLeasesGrowing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, limit: memory, mount: auth/approle/}
            exp_annotations:
              summary: "Leases are filling the memory of n1, and the mount auth/approle/ adds the most"
              description: "Make the mount's clients reuse their tokens and secrets, shorten its TTLs and revoke unused leases, or use larger machines: see imagebuild help leases."
          - exp_labels: {severity: warning, instance: n2, limit: disk}
            exp_annotations:
              summary: "Leases are filling the disk of n2"
              description: "Make the mount's clients reuse their tokens and secrets, shorten its TTLs and revoke unused leases, or use larger machines: see imagebuild help leases."
      - {alertname: StrongroomLeasesGrowing, eval_time: 15m}

  # n1 has a byte less than twice its database, and n2 has twice. n3 shares its file system with much else, and its database is small.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_filesystem_size_bytes{instance="n1", partition="data"}', values: '1000x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n1", partition="data"}', values: '599x60'}
      - {series: 'hostcheck_database_size_bytes{instance="n1"}', values: '300x60'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n2", partition="data"}', values: '1000x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="data"}', values: '600x60'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n2", partition="var"}', values: '1000x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="var"}', values: '200x60'}
      - {series: 'hostcheck_database_size_bytes{instance="n2"}', values: '300x60'}
      - {series: 'hostcheck_filesystem_size_bytes{instance="n3", partition="data"}', values: '1000x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n3", partition="data"}', values: '200x60'}
      - {series: 'hostcheck_database_size_bytes{instance="n3"}', values: '10x60'}
    alert_rule_test:
      - {alertname: StrongroomRestoreNeedsRoom, eval_time: 20m}
      - alertname: StrongroomRestoreNeedsRoom
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, partition: data}
            exp_annotations:
              summary: "The data partition of n1 has too little room for a restore"
              description: "A restore, which is also how the database is compacted, needs free space for the snapshot and for a second database. Enlarge the disks: see imagebuild help disk-alerts."

  # The newest backup of the cluster eu, which n2 has taken, is too large for n1 alone. n3 knows a larger one of the past, and n4 is in another cluster.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="eu"}', values: '1x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n1", partition="data"}', values: '399x60'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="eu"}', values: '1x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n2", partition="data"}', values: '400x60'}
      - {series: 'hostcheck_node_info{instance="n3", cluster="eu"}', values: '1x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n3", partition="data"}', values: '400x60'}
      - {series: 'hostcheck_node_info{instance="n4", cluster="us"}', values: '1x60'}
      - {series: 'hostcheck_filesystem_avail_bytes{instance="n4", partition="data"}', values: '399x60'}
      - {series: 'hostcheck_snapshot_active{instance="n2"}', values: '1x60'}
      - {series: 'hostcheck_snapshot_size_bytes{instance="n2", sink="s3"}', values: '100x60'}
      - {series: 'hostcheck_snapshot_active{instance="n3"}', values: '0x60'}
      - {series: 'hostcheck_snapshot_size_bytes{instance="n3", sink="s3"}', values: '900x60'}
    alert_rule_test:
      - alertname: StrongroomRestoreNeedsRoom
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, partition: data}
            exp_annotations:
              summary: "The data partition of n1 has too little room for a restore"
              description: "A restore, which is also how the database is compacted, needs free space for the snapshot and for a second database. Enlarge the disks: see imagebuild help disk-alerts."

  # A partition with a tenth less a byte, and one with a tenth.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_audit_filesystem_size_bytes{instance="n1"}', values: '1000x20'}
      - {series: 'hostcheck_audit_filesystem_avail_bytes{instance="n1"}', values: '100x5 99x15'}
      - {series: 'hostcheck_audit_filesystem_size_bytes{instance="n2"}', values: '1000x20'}
      - {series: 'hostcheck_audit_filesystem_avail_bytes{instance="n2"}', values: '100x20'}
    alert_rule_test:
      - {alertname: StrongroomAuditPartitionFull, eval_time: 10m}
      - alertname: StrongroomAuditPartitionFull
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations:
              summary: The audit partition of n1 is nearly full
              description: "The server keeps working as long as its other audit device does. The partition must hold all rotated files. See imagebuild help audit-devices."

  # One device fails on one node, both on another.
  - interval: 1m
    input_series:
      - {series: 'vault_audit_sink_failure{instance="n1"}', values: '0x5 1 2x20'}
      - {series: 'vault_audit_log_request_failure{instance="n1"}', values: '0x30'}
      - {series: 'vault_audit_sink_failure{instance="n2"}', values: '0x30'}
      - {series: 'vault_audit_log_request_failure{instance="n2"}', values: '0x5 1 2x20'}
      - {series: 'vault_audit_log_response_failure{instance="n3"}', values: '0x5 1 2x20'}
    alert_rule_test:
      - {alertname: StrongroomAuditSinkFails, eval_time: 4m}
      - {alertname: StrongroomAuditBlocked, eval_time: 4m}
      - alertname: StrongroomAuditSinkFails
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: An audit device of n1 fails, description: "The other device has recorded the entries, so the server keeps working. Its log names the device. See imagebuild help audit-devices."}
      - {alertname: StrongroomAuditSinkFails, eval_time: 20m}
      - alertname: StrongroomAuditBlocked
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n2}
            exp_annotations: {summary: "n2 refuses requests, because all audit devices fail", description: "Restart the machine, so that another node becomes active. See imagebuild help audit-devices."}
          - exp_labels: {severity: critical, instance: n3}
            exp_annotations: {summary: "n3 refuses requests, because all audit devices fail", description: "Restart the machine, so that another node becomes active. See imagebuild help audit-devices."}

  # The active node's file is silent, a standby's is by right.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_audit_file_written_timestamp_seconds{instance="n1"}', values: '0x60'}
      - {series: 'hostcheck_audit_file_written_timestamp_seconds{instance="n2"}', values: '0x60'}
      - {series: 'vault_core_active{instance="n1", cluster="x"}', values: '1x60'}
      - {series: 'vault_core_active{instance="n2", cluster="x"}', values: '0x60'}
    alert_rule_test:
      - {alertname: StrongroomAuditFileSilent, eval_time: 30m}
      - alertname: StrongroomAuditFileSilent
        eval_time: 37m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations:
              summary: Nothing is written to the audit file of n1
              description: "The node is active, so it should log at least the requests of its agent. Either the device fails, or the server has not reopened the file after a rotation. See imagebuild help audit-devices."

  # A root token is used on one node, made on another. The counter of a third was already there. A fourth finds a new one.
  # The search of a fifth times out.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_root_token_uses_total{instance="n1"}', values: '0x5 1x30'}
      - {series: 'hostcheck_root_token_made_total{instance="n1"}', values: '0x35'}
      - {series: 'hostcheck_root_token_uses_total{instance="n2"}', values: '0x35'}
      - {series: 'hostcheck_root_token_made_total{instance="n2"}', values: '0x5 1x30'}
      - {series: 'hostcheck_root_token_uses_total{instance="n3"}', values: '7x35'}
      - {series: 'hostcheck_drift_total{instance="n4", check="api-root-tokens-none"}', values: '0x5 1x30'}
      - {series: 'hostcheck_check_status{instance="n4", check="api-root-tokens-none", hostcheck_check_status="fail"}', values: '_x6 1x30'}
      - {series: 'hostcheck_drift_total{instance="n5", check="api-root-tokens-none"}', values: '0x5 1x30'}
      - {series: 'hostcheck_check_status{instance="n5", check="api-root-tokens-none", hostcheck_check_status="unknown"}', values: '_x6 1x30'}
    alert_rule_test:
      - {alertname: StrongroomRootTokenUsed, eval_time: 5m}
      - alertname: StrongroomRootTokenUsed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n1}
            exp_annotations: {summary: A root token was used or created on n1, description: "It is not the token with which Strongroom starts or restores a cluster. imagebuild audit shows what it has done, and the control api-root-tokens-none whether it still exists. If nobody expected this, seal the cluster and investigate: see imagebuild help root-token-used."}
          - exp_labels: {severity: critical, instance: n2}
            exp_annotations: {summary: A root token was used or created on n2, description: "It is not the token with which Strongroom starts or restores a cluster. imagebuild audit shows what it has done, and the control api-root-tokens-none whether it still exists. If nobody expected this, seal the cluster and investigate: see imagebuild help root-token-used."}
          - exp_labels: {severity: critical, instance: n4}
            exp_annotations: {summary: A root token was used or created on n4, description: "It is not the token with which Strongroom starts or restores a cluster. imagebuild audit shows what it has done, and the control api-root-tokens-none whether it still exists. If nobody expected this, seal the cluster and investigate: see imagebuild help root-token-used."}
      - {alertname: StrongroomRootTokenUsed, eval_time: 30m}

  # The first refusal of its kind, a further one, an old one behind a silent agent, and a restart that the quorum forbids.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_operator_requests_total{instance="n1",result="ok"}', values: '0+1x60'}
      - {series: 'hostcheck_operator_requests_total{instance="n1",result="forbidden"}', values: '_x30 1x30'}
      - {series: 'hostcheck_operator_requests_total{instance="n2",result="unauthenticated"}', values: '3x29 4x30'}
      - {series: 'hostcheck_operator_requests_total{instance="n3",result="forbidden"}', values: '2x4 _x25 2x30'}
      - {series: 'hostcheck_operator_requests_total{instance="n4",result="refused"}', values: '0+1x60'}
      - {series: 'hostcheck_operator_ca_expiry_timestamp_seconds{instance="n1"}', values: '86400x60'}
      - {series: 'hostcheck_operator_ca_expiry_timestamp_seconds{instance="n2"}', values: '8640000x60'}
    alert_rule_test:
      - {alertname: StrongroomOperatorRefused, eval_time: 28m}
      - alertname: StrongroomOperatorRefused
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, result: forbidden}
            exp_annotations: {summary: "The operator's API of n1 has refused a request: forbidden", description: "imagebuild node logs hostcheck-operator shows the client and its address. If nobody expected this, revoke the certificate or narrow operator.clients. See imagebuild help operator-api."}
          - exp_labels: {severity: warning, instance: n2, result: unauthenticated}
            exp_annotations: {summary: "The operator's API of n2 has refused a request: unauthenticated", description: "imagebuild node logs hostcheck-operator shows the client and its address. If nobody expected this, revoke the certificate or narrow operator.clients. See imagebuild help operator-api."}
      - {alertname: StrongroomOperatorRefused, eval_time: 50m}
      - alertname: StrongroomOperatorCAEnds
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: "The operators' CA of n1 expires within 30 days", description: "After that, nobody can operate or recover the node. To change the CA, see imagebuild help change-operator-ca."}

  # A watch that stopped, and one that reads what it cannot understand.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_audit_watched_timestamp_seconds{instance="n1"}', values: '0x30'}
      - {series: 'hostcheck_audit_watched_timestamp_seconds{instance="n2"}', values: '0+60x30'}
      - {series: 'hostcheck_audit_unreadable_lines_total{instance="n2"}', values: '0x30'}
      - {series: 'hostcheck_audit_unreadable_lines_total{instance="n3"}', values: '0+1x30'}
    alert_rule_test:
      - {alertname: StrongroomAuditUnwatched, eval_time: 2m}
      - alertname: StrongroomAuditUnwatched
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: Root tokens cannot be detected in the audit log of n1, description: "hostcheck-audit.service is not running, or the file device does not use the format json. See imagebuild help root-token-used."}
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations: {summary: Root tokens cannot be detected in the audit log of n3, description: "hostcheck-audit.service is not running, or the file device does not use the format json. See imagebuild help root-token-used."}

  # A receiver that is away, one that keeps up, one that comes back in time, and one that never was.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_journal_newest_timestamp_seconds{instance="n1"}', values: '0+60x40'}
      - {series: 'hostcheck_journal_shipped_timestamp_seconds{instance="n1"}', values: '0x40'}
      - {series: 'hostcheck_journal_newest_timestamp_seconds{instance="n2"}', values: '0+60x40'}
      - {series: 'hostcheck_journal_shipped_timestamp_seconds{instance="n2"}', values: '0+60x40'}
      - {series: 'hostcheck_journal_newest_timestamp_seconds{instance="n3"}', values: '0+60x40'}
      - {series: 'hostcheck_journal_shipped_timestamp_seconds{instance="n3"}', values: '0x10 660+60x29'}
      - {series: 'hostcheck_journal_newest_timestamp_seconds{instance="n4"}', values: '5x40'}
    alert_rule_test:
      - {alertname: StrongroomJournalNotShipped, eval_time: 14m}
      - alertname: StrongroomJournalNotShipped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: The journal of n1 is not being shipped, description: "The receiver is unavailable, or strongroom-ship.service is not running. Entries wait on the node until the journal exceeds journal_size. See imagebuild help logs."}
          - exp_labels: {severity: warning, instance: n4}
            exp_annotations: {summary: The journal of n4 is not being shipped, description: "The receiver is unavailable, or strongroom-ship.service is not running. Entries wait on the node until the journal exceeds journal_size. See imagebuild help logs."}

  # n1 reaches both limits after one minute. n2 is current, and the support of n3 has ended.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_packages_timestamp_seconds{instance="n1"}', values: '-3887940x5'}
      - {series: 'hostcheck_packages_timestamp_seconds{instance="n2"}', values: '0x5'}
      - {series: 'hostcheck_server_support_end_timestamp_seconds{instance="n1"}', values: '7776060x5'}
      - {series: 'hostcheck_server_support_end_timestamp_seconds{instance="n3"}', values: '0x5'}
      - {series: 'hostcheck_server_support{instance="n2", hostcheck_server_support="supported"}', values: '1x5'}
      - {series: 'hostcheck_server_support{instance="n2", hostcheck_server_support="ended"}', values: '0x5'}
      - {series: 'hostcheck_server_support{instance="n3", hostcheck_server_support="ended"}', values: '1x5'}
      - {series: 'hostcheck_server_support{instance="n4", hostcheck_server_support="unknown"}', values: '1x5'}
    alert_rule_test:
      - {alertname: StrongroomPackagesOld, eval_time: 1m}
      - alertname: StrongroomPackagesOld
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: The packages of n1 are more than 45 days old, description: "Bake a new image from a current lock file and roll it out, or update the packages of an installed host: see imagebuild help old-images."}
      - {alertname: StrongroomServerSupportEnds, eval_time: 1m}
      - alertname: StrongroomServerSupportEnds
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: The support of the server on n1 ends within 90 days, description: "Plan the upgrade to a newer release line: see imagebuild help upgrade. The server keeps working after that date."}
      - alertname: StrongroomServerUnsupported
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n3, hostcheck_server_support: ended}
            exp_annotations: {summary: "The server on n3 may get no more fixes (support: ended)", description: "Vulnerabilities of this release may stay open. The server keeps working. Upgrade it, or hostcheck if the state is unknown: see imagebuild help old-images."}
          - exp_labels: {severity: warning, instance: n4, hostcheck_server_support: unknown}
            exp_annotations: {summary: "The server on n4 may get no more fixes (support: unknown)", description: "Vulnerabilities of this release may stay open. The server keeps working. Upgrade it, or hostcheck if the state is unknown: see imagebuild help old-images."}

  # A cluster gets one alert for each name, of the highest severity, which continues when the date passes.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_node_info{instance="n1", cluster="prod"}', values: '1x60'}
      - {series: 'hostcheck_node_info{instance="n2", cluster="prod"}', values: '1x60'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="tls.ca", state="warning"}', values: '9x19 stale'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="tls.ca", state="critical"}', values: '_x20 9x19 stale'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="tls.ca", state="expired"}', values: '_x40 9x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n2", kind="ca", name="tls.ca", state="warning"}', values: '9x60'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="certificate", name="tls.cert", state="ok"}', values: '9x60'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="software", name="image.packages", state="expired"}', values: '9x60'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="token", name="shares/provisioner", state="expired"}', values: '9x60'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n3", kind="certificate", name="tls.cert", state="expired"}', values: '9x60'}
    promql_expr_test:
      - expr: sum(cluster:hostcheck_expiry_due:count)
        eval_time: 1m
        exp_samples: [{labels: '{}', value: 3}]
    alert_rule_test:
      - {alertname: StrongroomExpiresSoon, eval_time: 14m}
      - alertname: StrongroomExpiresSoon
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, kind: ca, name: tls.ca}
            exp_annotations: {summary: "tls.ca of prod expires soon, or its renewal is overdue, on n1, n2", description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."}
      - {alertname: StrongroomExpiresSoon, eval_time: 30m}
      - alertname: StrongroomExpiryCritical
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n3, kind: certificate, name: tls.cert}
            exp_annotations: {summary: "tls.cert of n3 is about to expire, or has expired", description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."}
      - alertname: StrongroomExpiryCritical
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n3, kind: certificate, name: tls.cert}
            exp_annotations: {summary: "tls.cert of n3 is about to expire, or has expired", description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."}
          - exp_labels: {severity: critical, cluster: prod, kind: ca, name: tls.ca}
            exp_annotations: {summary: "tls.ca of prod is about to expire, or has expired, on n1, n2", description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."}
      - alertname: StrongroomExpiryCritical
        eval_time: 41m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n3, kind: certificate, name: tls.cert}
            exp_annotations: {summary: "tls.cert of n3 is about to expire, or has expired", description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."}
          - exp_labels: {severity: critical, cluster: prod, kind: ca, name: tls.ca}
            exp_annotations: {summary: "tls.ca of prod is about to expire, or has expired, on n1, n2", description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."}

  # The alerts for single dates always fire. The warning yields to them for the same node and entry, and the critical alert does not.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_waiver_expiry_timestamp_seconds{instance="n1", check="ssh-absent"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="waiver", name="waiver/ssh-absent", state="warning"}', values: '9000x20'}
      - {series: 'hostcheck_tls_expiry_timestamp_seconds{instance="n1", certificate="node"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="certificate", name="tls.cert", state="warning"}', values: '9000x20'}
      - {series: 'hostcheck_tls_expiry_timestamp_seconds{instance="n1", certificate="ca"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="tls.ca", state="warning"}', values: '9000x20'}
      - {series: 'hostcheck_role_ca_expiry_timestamp_seconds{instance="n1", role="admins"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="role/admins", state="warning"}', values: '9000x20'}
      - {series: 'hostcheck_operator_ca_expiry_timestamp_seconds{instance="n1"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="operator.ca", state="warning"}', values: '9000x20'}
      - {series: 'vault_core_license_expiration_time_epoch{instance="n1"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="license", name="license.key", state="warning"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="ca", name="role/other", state="warning"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n2", kind="ca", name="tls.ca", state="warning"}', values: '9000x20'}
      - {series: 'vault_core_license_expiration_time_epoch{instance="n2"}', values: '9000x20'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n2", kind="license", name="license.key", state="critical"}', values: '9000x20'}
    promql_expr_test:
      - expr: count(instance:hostcheck_expiry_due:timestamp_seconds)
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 3}]
      - expr: count by (alertname, instance, name) (ALERTS{alertname=~"Strongroom(Expir.+|.+Ends)", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="StrongroomWaiverEnds", instance="n1"}', value: 1}
          - {labels: '{alertname="StrongroomCertificateEnds", instance="n1"}', value: 2}
          - {labels: '{alertname="StrongroomRoleCAEnds", instance="n1"}', value: 1}
          - {labels: '{alertname="StrongroomOperatorCAEnds", instance="n1"}', value: 1}
          - {labels: '{alertname="StrongroomLicenseEnds", instance="n1"}', value: 1}
          - {labels: '{alertname="StrongroomLicenseEnds", instance="n2"}', value: 1}
          - {labels: '{alertname="StrongroomExpiresSoon", instance="n1", name="role/other"}', value: 1}
          - {labels: '{alertname="StrongroomExpiresSoon", instance="n2", name="tls.ca"}', value: 1}
          - {labels: '{alertname="StrongroomExpiryCritical", instance="n2", name="license.key"}', value: 1}

  # An unreadable fallback, a secret whose date no node can know, and two shares of which one is fetched.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_gate_open{instance="n1"}', values: '1x200'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="certificate", name="tls.fallback.cert", state="unknown"}', values: '0x200'}
      - {series: 'hostcheck_expiry_timestamp_seconds{instance="n1", kind="secret", name="seal.client_secret", state="unknown"}', values: '0x200'}
      - {series: 'hostcheck_shares_outstanding{instance="n1", owner="alice", kind="unseal"}', values: '1x30 stale'}
      - {series: 'hostcheck_shares_outstanding{instance="n1", owner="bob", kind="unseal"}', values: '1x200'}
    alert_rule_test:
      - {alertname: StrongroomExpiryUnknown, eval_time: 2h}
      - alertname: StrongroomExpiryUnknown
        eval_time: 181m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, name: tls.fallback.cert}
            exp_annotations: {summary: "The date of tls.fallback.cert on n1 is unknown", description: "The node cannot read it. A fallback like that would fail when it is needed. imagebuild node status --expiry shows the reason. See imagebuild help expiry."}
      - {alertname: StrongroomSharesOutstanding, eval_time: 59m}
      - alertname: StrongroomSharesOutstanding
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, owner: bob, kind: unseal}
            exp_annotations: {summary: "bob has not fetched a secret (unseal) from n1", description: "This node may have the only copy, so do not replace it. The owner runs imagebuild shares fetch: see imagebuild help unsealing."}

  # A torn rekey, and a node that has looked in the middle of a whole one.
  - interval: 30s
    input_series:
      - {series: 'hostcheck_rekey_torn{instance="n1"}', values: '0 0 1x10'}
      - {series: 'hostcheck_rekey_torn{instance="n2"}', values: '0 0 0 0 1 0x10'}
    alert_rule_test:
      - alertname: StrongroomRekeyTorn
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n1}
            exp_annotations: {summary: "n1 has only a part of a rekey", description: "Do not restart or seal any server. imagebuild node status names the repair, or the backup to restore: see imagebuild help torn-rekey."}

  # A rekey by other means on one node, and another node that nobody enrols.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_self_unseal{instance="n1", condition="outdated"}', values: '0x9 1x100'}
      - {series: 'hostcheck_self_unseal{instance="n2", condition="unenrolled"}', values: '1x100'}
    alert_rule_test:
      - {alertname: StrongroomRememberedSharesUseless, eval_time: 9m}
      - alertname: StrongroomRememberedSharesUseless
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, condition: outdated}
            exp_annotations: {summary: "The key shares that n1 remembers are outdated", description: "The node stays sealed after its next restart. Key holders run imagebuild unseal --remember: see imagebuild help enrol-tpm."}
      - {alertname: StrongroomNodeNotEnrolled, eval_time: 59m}
      - alertname: StrongroomNodeNotEnrolled
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n2, condition: unenrolled}
            exp_annotations: {summary: "n2 remembers too few key shares", description: "The node stays sealed after its next restart. Key holders run imagebuild unseal --remember: see imagebuild help enrol-tpm."}

  # The bucket of n1 is away. n2 and n3 have none: n2 was fetched lately, and n3 has run out of room.
  - interval: 1m
    input_series:
      - {series: 'hostcheck_audit_stores{instance="n1"}', values: '1x70'}
      - {series: 'hostcheck_audit_only_here_timestamp_seconds{instance="n1"}', values: '0x70'}
      - {series: 'hostcheck_audit_upload_failed{instance="n1", sink="s3"}', values: '1x70'}
      - {series: 'hostcheck_audit_stores{instance="n2"}', values: '0x70'}
      - {series: 'hostcheck_audit_only_here_timestamp_seconds{instance="n2"}', values: '-86400x70'}
      - {series: 'hostcheck_audit_stores{instance="n3"}', values: '0x70'}
      - {series: 'hostcheck_audit_only_here_timestamp_seconds{instance="n3"}', values: '-172000x70'}
      - {series: 'hostcheck_audit_seal_failed{instance="n3"}', values: '1x70'}
      - {series: 'hostcheck_audit_lost_timestamp_seconds{instance="n3"}', values: '0x70'}
    alert_rule_test:
      - alertname: StrongroomAuditOnlyOnNode
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations:
              summary: "Audit entries have existed only on n3 for too long"
              description: "They would be lost with the machine. Run imagebuild snapshot fetch. With a bucket, the journal of hostcheck-upload.service says why the upload fails: see imagebuild help audit-copies."
      - alertname: StrongroomAuditOnlyOnNode
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations:
              summary: "Audit entries have existed only on n1 for too long"
              description: "They would be lost with the machine. Run imagebuild snapshot fetch. With a bucket, the journal of hostcheck-upload.service says why the upload fails: see imagebuild help audit-copies."
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations:
              summary: "Audit entries have existed only on n3 for too long"
              description: "They would be lost with the machine. Run imagebuild snapshot fetch. With a bucket, the journal of hostcheck-upload.service says why the upload fails: see imagebuild help audit-copies."
      - alertname: StrongroomAuditUploadFails
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, sink: s3}
            exp_annotations:
              summary: "n1 cannot upload its audit entries to s3"
              description: "The entries wait on the node. The journal of hostcheck-upload.service says why: see imagebuild help audit-trail."
      - alertname: StrongroomAuditNotSealed
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations:
              summary: "n3 does not seal its audit entries"
              description: "They cannot leave the node. The journal of hostcheck-audit.service says why: see imagebuild help audit-trail."
      - alertname: StrongroomAuditEntriesLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n3}
            exp_annotations:
              summary: "n3 has deleted audit entries that had no copy"
              description: "Its audit partition was full, and the server would have stopped. Run imagebuild snapshot fetch now, and repair or add a bucket: see imagebuild help audit-copies."
      - {alertname: StrongroomAuditEntriesLost, eval_time: 61m}
