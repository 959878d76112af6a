# Recording and alerting rules for Prometheus: see imagebuild help monitoring. `promtool test rules strongroom.rules.test.yml` tries each alert.
#
# The rules expect three values of the label job: "strongroom" (the agents), "vault" (the servers' own metrics, through the agents)
# and "strongroom-failures" (the verdict of the nodes that have no certificate).
# The scrape jobs of a directory add the labels cluster and node. Without them, the agents name their cluster, and the alerts name a
# node by its instance. One copy of this file serves all clusters.
groups:
  - name: strongroom-service
    interval: 15s
    rules:
      - record: instance:hostcheck_agent:up
        expr: >-
          max by (instance, node, cluster) (up{job="strongroom", cluster!=""})
          or on (instance) max by (instance, node) (up{job="strongroom"}) * on (instance) group_left (cluster)
          topk by (instance) (1, max by (instance, cluster) (last_over_time(hostcheck_node_info[1d])))
      - record: instance:hostcheck_server_state:info
        expr: >-
          (instance:hostcheck_agent:up == 1) * on (instance) group_left (state) topk by (instance) (1, hostcheck_server_state)
          or on (instance) label_replace(instance:hostcheck_agent:up + 1, "state", "unreachable", "", "")
      - record: instance:hostcheck_serving:info
        # A standby is connected to an active node, which may be one that Prometheus cannot see.
        expr: instance:hostcheck_server_state:info{state=~"active|standby"}
      - record: cluster:hostcheck_started:info
        # A cluster that waits for its first start is not down. The last line remembers a cluster for as long as it has targets.
        expr: >-
          group by (cluster) (
            instance:hostcheck_serving:info
            or instance:hostcheck_server_state:info and on (instance) hostcheck_has_joined == 1
            or instance:hostcheck_server_state:info{state="sealed"} unless on (instance) hostcheck_has_joined)
          or last_over_time(cluster:hostcheck_started:info[1d]) and on (cluster) instance:hostcheck_agent:up
      - record: cluster:hostcheck_outage:info
        # A cloud's discovery drops the machines that are off, so a cluster without targets counts for another day.
        expr: last_over_time(cluster:hostcheck_started:info[1d]) unless on (cluster) instance:hostcheck_serving:info
      - record: instance:hostcheck_outage:info
        # The alerts that only follow from an outage leave these nodes out.
        expr: instance:hostcheck_server_state:info and on (cluster) cluster:hostcheck_outage:info
      - alert: StrongroomNoActiveNode
        # Longer than an election takes. With the intervals of the scrape and of this group, it fires within 90 seconds.
        expr: cluster:hostcheck_outage:info
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: >-
            The cluster {{ $labels.cluster }} has no active node
            {{- range $i, $n := printf "instance:hostcheck_outage:info{cluster=%q}" $labels.cluster | query | sortByLabel "instance" | sortByLabel "node" }}
            {{- if eq $i 0 }}:{{ else }},{{ end }} {{ or $n.Labels.node $n.Labels.instance }} is
            {{ $n.Labels.state | reReplaceAll "unknown" "not responding" | reReplaceAll "recovery" "in recovery mode" }}
            {{- else }}: Prometheus finds none of its machines{{ end }}
          description: >-
            {{ $nodes := printf "instance:hostcheck_outage:info{cluster=%q" $labels.cluster -}}
            {{ if print $nodes "} and on (instance) hostcheck_seal_failing == 1" | query -}}
            No client is served, and the seal cannot use its key: see imagebuild help seal-fails.
            {{- else if print $nodes ", state='sealed'}" | query -}}
            No client is served until enough servers are unsealed. imagebuild status says who has to act: see imagebuild help power-cut.
            {{- else if print $nodes ", state='leaderless'}" | query -}}
            No client is served, because too few voters reach each other. Bring the others back, or see imagebuild help lost-quorum.
            {{- else if print $nodes ", state!='unreachable'}" | query -}}
            No client is served. imagebuild status says why the servers do not run: see imagebuild help diagnose.
            {{- else if print "up{job='strongroom-failures'} == 1 and on (instance) " $nodes "}" | query -}}
            The agents run, but TLS fails, so the servers' state is unknown. The targets page of Prometheus shows the error. Copy the
            present certificate to Prometheus (see imagebuild help monitoring), or see imagebuild help expired-certificates.
            {{- else -}}
            No agent answers. Check the machines' power, and the network from Prometheus: see imagebuild help power-cut.
            {{- end }}
      - alert: StrongroomNodeSealed
        expr: instance:hostcheck_server_state:info{state="sealed"} unless on (instance) instance:hostcheck_outage:info
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The server of {{ or $labels.node $labels.instance }} is sealed"
          description: "It casts no vote and cannot take over. imagebuild status says who has to act: see imagebuild help unsealing."
      - alert: StrongroomNodeNotServing
        expr: >-
          sum without (state) (instance:hostcheck_server_state:info{state=~"down|unknown|leaderless|removed|recovery"})
          unless on (instance) instance:hostcheck_outage:info unless on (instance) hostcheck_gate_open == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The server of {{ or $labels.node $labels.instance }} is down, or cut off from its cluster"
          description: "imagebuild status says why: see imagebuild help node-down."

  - name: strongroom-clusters
    rules:
      - record: cluster:hostcheck_nodes:count
        expr: count by (cluster) (hostcheck_node_info)
      - record: cluster:hostcheck_nodes_passing:sum
        expr: sum by (cluster) (hostcheck_verdict{hostcheck_verdict="pass"} * on (instance) group_left (cluster) hostcheck_node_info)
      - record: cluster:hostcheck_baselines:count
        expr: count by (cluster) (count by (cluster, digest) (hostcheck_baseline_info * on (instance) group_left (cluster) hostcheck_node_info))
      - record: cluster:hostcheck_images:count
        expr: count by (cluster) (count by (cluster, root_hash) (hostcheck_image_info * on (instance) group_left (cluster) hostcheck_node_info))

  - name: strongroom-nodes
    rules:
      - alert: StrongroomNodeNotVerified
        # A new node has not failed while it waits for its first certificate. Without a leader, the controls of the cluster are unknown.
        expr: >-
          hostcheck_verdict{hostcheck_verdict="pass"} == 0
          unless on (job, instance) hostcheck_configure_failed{job="strongroom-failures"} == 0
          unless on (instance) (instance:hostcheck_outage:info and on (instance) hostcheck_verdict{hostcheck_verdict="unknown"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ or $labels.node $labels.instance }} does not pass its verification
            {{- if printf "hostcheck_configure_failed{instance=%q} == 1" $labels.instance | query }}, because hostcheck configure has failed{{ end }}
            {{- range $i, $control := printf "hostcheck_check_failed{instance=%q, severity='must'}" $labels.instance | query | sortByLabel "check" }}
            {{- if eq $i 0 }}:{{ else }},{{ end }} {{ $control.Labels.check }}{{ end }}
          description: >-
            The reasons and fixes are at {{ if eq $labels.job "strongroom-failures" }}http{{ else }}https{{ end }}://{{ $labels.instance }}/report.
            See imagebuild help node-down.
      - alert: StrongroomGateClosed
        expr: hostcheck_gate_open == 0 unless on (job, instance) hostcheck_configure_failed{job="strongroom-failures"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ or $labels.node $labels.instance }} keeps its server down: the gate is closed
            {{- range $i, $control := printf "hostcheck_check_failed{instance=%q, severity='must'}" $labels.instance | query | sortByLabel "check" }}
            {{- if eq $i 0 }} by{{ else }},{{ end }} {{ $control.Labels.check }}{{ end }}
          description: "The node failed verification at boot. A new node from the same image may fail too, so read the report before you replace it. See imagebuild help node-down."
      - alert: StrongroomDrift
        # Autopilot's health changes whenever another member restarts, and has alerts of its own.
        expr: increase(hostcheck_drift_total{check!="api-autopilot-healthy"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.check }} has drifted on {{ or $labels.node $labels.instance }}"
          description: "The control has failed, or could not be checked, as on a slow server. The node's report says which. If it has failed, find out what changed it before you replace the node. See imagebuild help drift."
      - alert: StrongroomUpgradeFellBack
        expr: hostcheck_check_status{check="upgrade-not-fallen-back", hostcheck_check_status="fail"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The upgrade of {{ or $labels.node $labels.instance }} has failed"
          description: "The node has returned to its previous image. The control upgrade-not-fallen-back in its report names the bad image and the reason. See imagebuild help upgrade-stopped."
      - alert: StrongroomJoinStuck
        # A node of a warm pool is held for as long as the cloud does not need it.
        expr: >-
          hostcheck_join_state{hostcheck_join_state="ready"} == 0 and on (instance) time() - hostcheck_join_since_timestamp_seconds > 600
          unless on (instance) hostcheck_join_state{hostcheck_join_state="held"} == 1
          unless on (instance) (instance:hostcheck_outage:info or instance:hostcheck_server_state:info{state="sealed"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} has not joined its cluster"
          description: "The node has been in the same join state for more than ten minutes. Its report contains the reason, which imagebuild help join-states explains."
      - alert: StrongroomCannotTakeOver
        expr: hostcheck_takeover_obstacles > 0 unless on (instance) instance:hostcheck_outage:info
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} could not take over as the active node ({{ $labels.kind }})"
          description: "Its report lists what would fail or be lost, and the remedy, in join.obstacles. See imagebuild help join-states."
      - alert: StrongroomSealFails
        expr: hostcheck_seal_failing == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The seal of {{ or $labels.node $labels.instance }} cannot use its key {{ $labels.key }}"
          description: "Restart no server, because it would stay sealed. Restore the key or the access to it: see imagebuild help seal-fails."
      - alert: StrongroomSealChangeUnfinished
        expr: hostcheck_seal_change == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} has not finished the change of its seal"
          description: "The server does not unseal itself after a restart until the change is finished. For the steps, see imagebuild help change-seal."
      - alert: StrongroomRetirementHeld
        expr: hostcheck_retire_state{hostcheck_retire_state=~"blind|leaving|retired"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} cannot complete or watch for its retirement ({{ $labels.hostcheck_retire_state }})"
          description: "The cluster cannot lose the node, or its server or the cloud does not respond. The journal contains the reason, and imagebuild help retirement explains each state."
      - alert: StrongroomAgentSilent
        # Every reboot silences an agent. StrongroomNoActiveNode and StrongroomToleranceLow page if the service is at stake.
        expr: (up{job="strongroom"} == 0 or time() - hostcheck_last_run_timestamp_seconds > 300) unless on (instance) instance:hostcheck_outage:info
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ or $labels.node $labels.instance }} is not reporting"
          description: "The agent is unreachable, or has not verified its node for five minutes. See imagebuild help node-down."
      - alert: StrongroomWaiverEnds
        expr: hostcheck_waiver_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The waiver for {{ $labels.check }} on {{ or $labels.node $labels.instance }} expires within two weeks, or has expired"
          description: "After that date the control fails and no new node can join. Members keep serving. A waiver is part of the image, so bake a new image. See imagebuild help waivers."
      - alert: StrongroomCertificateEnds
        expr: hostcheck_tls_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ or $labels.node $labels.instance }} expires within two weeks"
          description: "imagebuild status shows the date and the remedy: see imagebuild help expires-soon."
      - alert: StrongroomFallbackCertificate
        expr: hostcheck_tls_fallback == 1 unless on (instance) instance:hostcheck_outage:info
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} still uses its fallback certificate"
          description: "Its issuer has not given it a certificate of its own. The journal of hostcheck-configure.service says why: see imagebuild help renew-certificates."
      - alert: StrongroomRoleLacksCA
        expr: hostcheck_role_missing_cas > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The login role {{ $labels.role }} lacks a CA that {{ or $labels.node $labels.instance }} uses"
          description: "Certificates of that CA cannot log in with this role. Add the CA with imagebuild roles trust before you use it: see imagebuild help login-roles."
      - alert: StrongroomRoleCAEnds
        expr: hostcheck_role_ca_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A CA of the login role {{ $labels.role }} that {{ or $labels.node $labels.instance }} has read expires within 30 days, or has expired"
          description: "After that date its certificates cannot log in. Change the CA, or remove it if nobody uses it: see imagebuild help change-root-ca."
      - alert: StrongroomRolesUnreadable
        expr: hostcheck_roles_readable == 0 unless on (instance) instance:hostcheck_server_state:info{state!~"active|standby"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ or $labels.node $labels.instance }} cannot read the login roles"
          description: "It has lost its own login (see imagebuild help lost-logins), or its policy is that of an earlier release (imagebuild roles install)."
      - alert: StrongroomPackagesOld
        # A monthly bake stays below the limit, with two weeks for its rollout.
        expr: time() - hostcheck_packages_timestamp_seconds > 45 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The packages of {{ or $labels.node $labels.instance }} are more than 45 days old"
          description: "Bake a new image from a current lock file and roll it out, or update the packages of an installed host: see imagebuild help old-images."
      - alert: StrongroomServerSupportEnds
        expr: hostcheck_server_support_end_timestamp_seconds - time() < 90 * 86400 > 0
        labels: {severity: warning}
        annotations:
          summary: "The support of the server on {{ or $labels.node $labels.instance }} ends within 90 days"
          description: "Plan the upgrade to a newer release line: see imagebuild help upgrade. The server keeps working after that date."
      - alert: StrongroomServerUnsupported
        expr: hostcheck_server_support{hostcheck_server_support!="supported"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The server on {{ or $labels.node $labels.instance }} may get no more fixes (support: {{ $labels.hostcheck_server_support }})"
          description: "Vulnerabilities of this release may stay open. The server keeps working. Upgrade it, or hostcheck if the state is unknown: see imagebuild help old-images."
      - alert: StrongroomLicenseEnds
        # Vault Enterprise alone has this figure, among the server's own metrics.
        expr: vault_core_license_expiration_time_epoch - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The licence of Vault Enterprise on {{ or $labels.node $labels.instance }} expires within a month, or has expired"
          description: "Releases that were built after the expiry date do not start. After the termination date, no server can be unsealed. See imagebuild help expires-soon."

  # The nodes decide what is due, because that depends on each lifetime: see imagebuild help expiry.
  # Software and unfetched tokens have alerts of their own.
  - name: strongroom-expiry
    rules:
      - record: instance:hostcheck_expiry_due:timestamp_seconds
        # A warning yields while the alert for that single date fires. Those alerts are never critical.
        expr: >-
          hostcheck_expiry_timestamp_seconds{state=~"critical|expired", kind!="software", name!~"shares/.+"}
          or (hostcheck_expiry_timestamp_seconds{state="warning", kind!="software", name!~"shares/.+"}
            unless on (instance, name) (
              label_replace(ALERTS{alertname="StrongroomCertificateEnds"}, "name", "tls.cert", "certificate", "node")
              or label_replace(ALERTS{alertname="StrongroomCertificateEnds"}, "name", "tls.ca", "certificate", "ca")
              or label_replace(ALERTS{alertname="StrongroomRoleCAEnds"}, "name", "role/$1", "role", "(.+)")
              or label_replace(ALERTS{alertname="StrongroomWaiverEnds"}, "name", "waiver/$1", "check", "(.+)")
              or label_replace(ALERTS{alertname="StrongroomOperatorCAEnds", alertstate="firing"}, "name", "operator.ca", "", "")
              or label_replace(ALERTS{alertname="StrongroomLicenseEnds"}, "name", "license.key", "", "")))
      - record: cluster:hostcheck_expiry_due:count
        # A node without a cluster counts for itself.
        expr: >-
          count by (cluster, kind, name, state) (
            instance:hostcheck_expiry_due:timestamp_seconds * on (instance) group_left (cluster) hostcheck_node_info)
          or count by (instance, node, cluster, kind, name, state) (
            instance:hostcheck_expiry_due:timestamp_seconds unless on (instance) hostcheck_node_info)
      - alert: StrongroomExpiresSoon
        expr: >-
          sum without (state) (cluster:hostcheck_expiry_due:count{state="warning"})
          unless ignoring (state) cluster:hostcheck_expiry_due:count{state!="warning"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.name }} of {{ or $labels.node $labels.instance $labels.cluster }} expires soon, or its renewal is overdue
            {{- range $i, $n := printf "instance:hostcheck_expiry_due:timestamp_seconds{name=%q} and on (instance) hostcheck_node_info{cluster=%q}" $labels.name $labels.cluster | query | sortByLabel "instance" | sortByLabel "node" }}
            {{- if eq $i 0 }}, on{{ else }},{{ end }} {{ or $n.Labels.node $n.Labels.instance }}{{ end }}
          description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."
      - alert: StrongroomExpiryCritical
        expr: sum without (state) (cluster:hostcheck_expiry_due:count{state!="warning"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.name }} of {{ or $labels.node $labels.instance $labels.cluster }} is about to expire, or has expired
            {{- range $i, $n := printf "instance:hostcheck_expiry_due:timestamp_seconds{name=%q} and on (instance) hostcheck_node_info{cluster=%q}" $labels.name $labels.cluster | query | sortByLabel "instance" | sortByLabel "node" }}
            {{- if eq $i 0 }}, on{{ else }},{{ end }} {{ or $n.Labels.node $n.Labels.instance }}{{ end }}
          description: "imagebuild node status shows the nodes, the date and the remedy: see imagebuild help expires-soon."
      - alert: StrongroomExpiryUnknown
        expr: >-
          count by (instance, node, cluster, name) (hostcheck_expiry_timestamp_seconds{kind="certificate", state="unknown"})
          and on (instance) hostcheck_gate_open == 1
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: "The date of {{ $labels.name }} on {{ or $labels.node $labels.instance }} is unknown"
          description: "The node cannot read it. A fallback like that would fail when it is needed. imagebuild node status --expiry shows the reason. See imagebuild help expiry."
      - alert: StrongroomRekeyTorn
        expr: hostcheck_rekey_torn == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} has only a part of a rekey"
          description: "Do not restart or seal any server. imagebuild node status names the repair, or the backup to restore: see imagebuild help torn-rekey."
      - alert: StrongroomSharesOutstanding
        expr: hostcheck_shares_outstanding > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.owner }} has not fetched a secret ({{ $labels.kind }}) from {{ or $labels.node $labels.instance }}"
          description: "This node may have the only copy, so do not replace it. The owner runs imagebuild shares fetch: see imagebuild help unsealing."
      - alert: StrongroomRememberedSharesUseless
        expr: hostcheck_self_unseal{condition=~"outdated|unreadable"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The key shares that {{ or $labels.node $labels.instance }} remembers are {{ $labels.condition }}"
          description: "The node stays sealed after its next restart. Key holders run imagebuild unseal --remember: see imagebuild help enrol-tpm."
      - alert: StrongroomNodeNotEnrolled
        expr: hostcheck_self_unseal{condition="unenrolled"} == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} remembers too few key shares"
          description: "The node stays sealed after its next restart. Key holders run imagebuild unseal --remember: see imagebuild help enrol-tpm."

  # The audit partition has its alert in the next group. It and /var have no forecast, because rotation frees them again and again.
  - name: strongroom-disks
    rules:
      - alert: StrongroomDataPartitionFull
        expr: hostcheck_filesystem_avail_bytes{partition="data"} / hostcheck_filesystem_size_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The data partition of {{ or $labels.node $labels.instance }} is nearly full"
          description: "Less than a tenth is free. A server that cannot write leaves the quorum, and the other nodes have the same data. Enlarge the disks: see imagebuild help disk-alerts."
      - alert: StrongroomDataPartitionFillingUp
        # Only after a quarter is used: a new node receives the whole database within minutes, which is no trend.
        expr: >
          predict_linear(hostcheck_filesystem_avail_bytes{partition="data"}[6h], 4 * 86400) < 0
          and hostcheck_filesystem_avail_bytes / hostcheck_filesystem_size_bytes < 0.75
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The data partition of {{ or $labels.node $labels.instance }} will be full within four days"
          description: "The forecast is based on the last six hours. Find what writes so much, such as leases that never expire, or enlarge the disks: see imagebuild help disk-alerts."
      - alert: StrongroomLeasesGrowing
        # The active node decides, so that this alert and imagebuild status agree. Without "for", another mount does not interrupt it.
        expr: hostcheck_leases_warning == 1
        labels: {severity: warning}
        annotations:
          summary: "Leases are filling the {{ $labels.limit }} of {{ or $labels.node $labels.instance }}{{ with $labels.mount }}, and the mount {{ . }} adds the most{{ end }}"
          description: "Make the mount's clients reuse their tokens and secrets, shorten its TTLs and revoke unused leases, or use larger machines: see imagebuild help leases."
      - alert: StrongroomRestoreNeedsRoom
        # The server stores the uploaded snapshot and builds a new database from it before it deletes the old database. Only the node
        # that took a backup knows its size; the size of the database also works for clusters without backups.
        expr: >
          hostcheck_filesystem_avail_bytes{partition="data"} < on (instance) group_left () 2 * hostcheck_database_size_bytes
          or hostcheck_filesystem_avail_bytes{partition="data"} < on (instance) group_left ()
          4 * max by (instance) (hostcheck_node_info * on (cluster) group_left ()
          max by (cluster) (hostcheck_snapshot_size_bytes * on (instance) group_left (cluster) hostcheck_node_info * on (instance) group_left () (hostcheck_snapshot_active == 1)))
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The data partition of {{ or $labels.node $labels.instance }} has too little room for a restore"
          description: "A restore, which is also how the database is compacted, needs free space for the snapshot and for a second database. Enlarge the disks: see imagebuild help disk-alerts."
      - alert: StrongroomVarPartitionFull
        expr: hostcheck_filesystem_avail_bytes{partition="var"} / hostcheck_filesystem_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "/var of {{ or $labels.node $labels.instance }} is nearly full"
          description: "Less than a tenth is free. It holds the journal, the node's state and the backups of a file sink: see imagebuild help disk-alerts."

  - name: strongroom-logs
    rules:
      - alert: StrongroomAuditPartitionFull
        expr: hostcheck_audit_filesystem_avail_bytes / hostcheck_audit_filesystem_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The audit partition of {{ or $labels.node $labels.instance }} is nearly full"
          description: "The server keeps working as long as its other audit device does. The partition must hold all rotated files. See imagebuild help audit-devices."
      - alert: StrongroomAuditSinkFails
        # Of the active node alone, and only with a token: see imagebuild help monitoring. OpenBao has no such figure.
        expr: increase(vault_audit_sink_failure[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An audit device of {{ or $labels.node $labels.instance }} fails"
          description: "The other device has recorded the entries, so the server keeps working. Its log names the device. See imagebuild help audit-devices."
      - alert: StrongroomAuditDeviceMissing
        expr: hostcheck_check_status{check="api-audit-devices-two", hostcheck_check_status="fail"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The server of {{ or $labels.node $labels.instance }} lacks an audit device"
          description: "The cluster has too few audit devices, or the active server has not opened one. The control api-audit-devices-two in the report says which. See imagebuild help unopened-audit-device."
      - alert: StrongroomAuditBlocked
        expr: increase(vault_audit_log_request_failure[5m]) > 0 or increase(vault_audit_log_response_failure[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} refuses requests, because all audit devices fail"
          description: "Restart the machine, so that another node becomes active. See imagebuild help audit-devices."
      - alert: StrongroomAuditFileSilent
        expr: time() - hostcheck_audit_file_written_timestamp_seconds > 1800 and on (instance) vault_core_active == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nothing is written to the audit file of {{ or $labels.node $labels.instance }}"
          description: "The node is active, so it should log at least the requests of its agent. Either the device fails, or the server has not reopened the file after a rotation. See imagebuild help audit-devices."

      - alert: StrongroomAuditOnlyOnNode
        expr: >-
          time() - hostcheck_audit_only_here_timestamp_seconds > 1800 and on (instance) hostcheck_audit_stores > 0
          or time() - hostcheck_audit_only_here_timestamp_seconds > 2 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Audit entries have existed only on {{ or $labels.node $labels.instance }} for too long"
          description: "They would be lost with the machine. Run imagebuild snapshot fetch. With a bucket, the journal of hostcheck-upload.service says why the upload fails: see imagebuild help audit-copies."
      - alert: StrongroomAuditUploadFails
        expr: hostcheck_audit_upload_failed == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} cannot upload its audit entries to {{ $labels.sink }}"
          description: "The entries wait on the node. The journal of hostcheck-upload.service says why: see imagebuild help audit-trail."
      - alert: StrongroomAuditNotSealed
        expr: >-
          hostcheck_audit_seal_failed == 1
          or (time() - hostcheck_audit_outbox_timestamp_seconds > 1800 and on (instance) hostcheck_audit_sealing == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} does not seal its audit entries"
          description: "They cannot leave the node. The journal of hostcheck-audit.service says why: see imagebuild help audit-trail."
      - alert: StrongroomAuditEntriesLost
        expr: time() - hostcheck_audit_lost_timestamp_seconds < 3600
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} has deleted audit entries that had no copy"
          description: "Its audit partition was full, and the server would have stopped. Run imagebuild snapshot fetch now, and repair or add a bucket: see imagebuild help audit-copies."

      - alert: StrongroomRootTokenUsed
        # The audit log of Vault 2 does not show that the key holders have completed a root token, but the control finds it.
        # The control also drifts when its search times out, so it must have failed.
        expr: >-
          increase(hostcheck_root_token_uses_total[15m]) > 0 or increase(hostcheck_root_token_made_total[15m]) > 0
          or sum without (check) (increase(hostcheck_drift_total{check="api-root-tokens-none"}[15m])) > 0
            and on (instance) max_over_time(hostcheck_check_status{check="api-root-tokens-none", hostcheck_check_status="fail"}[15m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "A root token was used or created on {{ or $labels.node $labels.instance }}"
          description: "It is not the token with which Strongroom starts or restores a cluster. imagebuild audit shows what it has done, and the control api-root-tokens-none whether it still exists. If nobody expected this, seal the cluster and investigate: see imagebuild help root-token-used."
      - alert: StrongroomOperatorRefused
        # A series begins with its first request, which increase() does not see. A series is not new merely because
        # the agent was silent 15 minutes ago.
        expr: >-
          sum by (instance, node, cluster, result) (
            increase(hostcheck_operator_requests_total{result=~"unauthenticated|forbidden|repeated|too_large"}[15m]) > 0
            or (hostcheck_operator_requests_total{result=~"unauthenticated|forbidden|repeated|too_large"} > 0
              unless hostcheck_operator_requests_total offset 15m)
              and on (instance) hostcheck_operator_requests_total offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "The operator's API of {{ or $labels.node $labels.instance }} has refused a request: {{ $labels.result }}"
          description: "imagebuild node logs hostcheck-operator shows the client and its address. If nobody expected this, revoke the certificate or narrow operator.clients. See imagebuild help operator-api."
      - alert: StrongroomOperatorCAEnds
        expr: hostcheck_operator_ca_expiry_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The operators' CA of {{ or $labels.node $labels.instance }} expires within 30 days"
          description: "After that, nobody can operate or recover the node. To change the CA, see imagebuild help change-operator-ca."
      - alert: StrongroomJournalNotShipped
        expr: >
          hostcheck_journal_newest_timestamp_seconds - on (instance) hostcheck_journal_shipped_timestamp_seconds > 60
          or hostcheck_journal_newest_timestamp_seconds unless on (instance) hostcheck_journal_shipped_timestamp_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The journal of {{ or $labels.node $labels.instance }} is not being shipped"
          description: "The receiver is unavailable, or strongroom-ship.service is not running. Entries wait on the node until the journal exceeds journal_size. See imagebuild help logs."
      - alert: StrongroomAuditUnwatched
        expr: time() - hostcheck_audit_watched_timestamp_seconds > 120 or increase(hostcheck_audit_unreadable_lines_total[15m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Root tokens cannot be detected in the audit log of {{ or $labels.node $labels.instance }}"
          description: "hostcheck-audit.service is not running, or the file device does not use the format json. See imagebuild help root-token-used."

  - name: strongroom-cluster-alerts
    rules:
      - alert: StrongroomMixedBaselines
        # Longer than a rollout of a few nodes takes.
        expr: cluster:hostcheck_baselines:count > 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} baselines in the cluster {{ $labels.cluster }}"
          description: "The nodes are verified against different baselines. A rollout has stopped halfway, or a node was started from another image. See imagebuild help upgrade-stopped."
      - alert: StrongroomToleranceLow
        # The active node alone has this figure, and only with a token: see imagebuild help monitoring. Clusters are told apart by the agent on the same
        # instance; a node whose agent says no cluster counts for itself.
        # A single server tolerates no failure by design. The wait is longer than the reboot or the replacement of a machine takes.
        expr: >-
          max by (cluster) (
            vault_autopilot_failure_tolerance * on (instance) group_left (cluster) hostcheck_node_info
            or vault_autopilot_failure_tolerance unless on (instance) hostcheck_node_info) < 1
          unless on (cluster) (max_over_time(cluster:hostcheck_nodes:count[7d]) == 1 and count by (cluster) (instance:hostcheck_agent:up) == 1)
          unless on (cluster) cluster:hostcheck_outage:info
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: >-
            The cluster {{ $labels.cluster }} cannot survive another failure
            {{- range $i, $n := printf "instance:hostcheck_server_state:info{cluster=%q} unless instance:hostcheck_serving:info" $labels.cluster | query | sortByLabel "instance" | sortByLabel "node" }}
            {{- if eq $i 0 }} without{{ else }},{{ end }} {{ or $n.Labels.node $n.Labels.instance }}{{ end }}
          description: "Autopilot's failure tolerance has been 0 for half an hour. Do not remove a healthy node until it is 1 again: see imagebuild help node-down."
      - alert: StrongroomSnapshotOld
        # The active node has listed the sink, so its answer comes first; a former one shows what it knew when it was active. A date in the future
        # counts as 0, because it would otherwise silence this alert until it arrives.
        expr: >-
          time() - (
            max by (cluster, sink) (
              hostcheck_snapshot_verified_timestamp_seconds * (hostcheck_snapshot_verified_timestamp_seconds < bool time() + 600)
              * on (instance) group_left (cluster) hostcheck_node_info and on (instance) hostcheck_snapshot_active == 1)
            or max by (cluster, sink) (
              hostcheck_snapshot_verified_timestamp_seconds * (hostcheck_snapshot_verified_timestamp_seconds < bool time() + 600)
              * on (instance) group_left (cluster) hostcheck_node_info)
          ) > 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The newest backup of the cluster {{ $labels.cluster }} in {{ $labels.sink }} is older than a day"
          description: "No backup has been verified since, or the active node's clock is ahead. The journal of hostcheck-snapshot.service says why a backup has failed. See imagebuild help backup-fails."
      - alert: StrongroomSnapshotNone
        expr: hostcheck_snapshot_active == 1 unless on (instance) hostcheck_snapshot_verified_timestamp_seconds
        for: 2h
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.node $labels.instance }} is the active node, and has found no backup of its cluster"
          description: "No sink in its node.hcl contains a verified backup of this cluster. The journal of hostcheck-snapshot.service says why. See imagebuild help backup-fails."
      - alert: StrongroomSnapshotFailing
        # This needs no date, and also covers a sink that has never had a backup.
        expr: >-
          (hostcheck_snapshot_run_failed == 1 or (hostcheck_snapshot_failed == 1 and on (instance) hostcheck_snapshot_active == 1))
          unless on (instance) instance:hostcheck_outage:info
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "The backups of {{ or $labels.node $labels.instance }} have been failing for two hours"
          description: "The runs of hostcheck-snapshot.service fail, and its journal says why. A clock that is wrong by more than the life of a certificate also causes this. See imagebuild help backup-fails."
      - alert: StrongroomSnapshotIgnored
        expr: max by (cluster, sink, reason) (hostcheck_snapshot_ignored_archives{reason!="other_lineage"} * on (instance) group_left (cluster) hostcheck_node_info and on (instance) hostcheck_snapshot_active == 1) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.sink }} contains {{ $value }} backups named {{ $labels.cluster }} that are left alone: {{ $labels.reason }}"
          description: "They are neither counted as backups nor deleted. The journal of hostcheck-snapshot.service names them, and imagebuild help backup-fails says what to do."
      - alert: StrongroomRecoveryUnproven
        # One member's knowledge is enough. A date in the future counts as 0.
        expr: >-
          time() - max by (cluster, evidence) (
            hostcheck_recovery_evidence_timestamp_seconds{evidence="backup"} * (hostcheck_recovery_evidence_timestamp_seconds < bool time() + 600)
            * on (instance) group_left (cluster) hostcheck_node_info) > 3 * 86400
          or time() - max by (cluster, evidence) (
            hostcheck_recovery_evidence_timestamp_seconds{evidence="shares"} * (hostcheck_recovery_evidence_timestamp_seconds < bool time() + 600)
            * on (instance) group_left (cluster) hostcheck_node_info) > 90 * 86400
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "The cluster {{ $labels.cluster }} lacks recent evidence for a restore: {{ $labels.evidence }}"
          description: "The nodes know of no backup away from them in the last three days, or of too few key shares that were proven in the last 90 days. imagebuild status says what to do. See imagebuild help recoverable."
      - alert: StrongroomRestoreFailed
        expr: max by (cluster, sink) (hostcheck_snapshot_restore_failed * on (instance) group_left (cluster) hostcheck_node_info * on (instance) group_left () (hostcheck_snapshot_active == 1)) == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The last restore test of {{ $labels.cluster }} from {{ $labels.sink }} has failed"
          description: "The backup may be unusable. The result next to the backup (BACKUP.restored.json) contains the reason. See imagebuild help restore-test."
