# The alerts about the service, with the labels of a directory's scrape jobs.
rule_files: [strongroom.rules.yml]
evaluation_interval: 15s
group_eval_order: [strongroom-service, strongroom-clusters, strongroom-nodes, strongroom-expiry, strongroom-disks, strongroom-logs, strongroom-cluster-alerts]

tests:
  # A power cut in prod after two minutes, beside a cluster that serves. It raises one alert.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1 1 0 0 1x26'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x30'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="active"}', values: '1 1 stale'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="sealed"}', values: '_x4 1x26'}
      - {series: 'up{job="strongroom", cluster="prod", node="prod-2", instance="prod2"}', values: '1 1 0x28'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-2", instance="prod2"}', values: '1 1 stale'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-2", instance="prod2", state="standby"}', values: '1 1 stale'}
      - {series: 'hostcheck_join_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", hostcheck_join_state="ready"}', values: '0x30'}
      - {series: 'hostcheck_join_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", hostcheck_join_state="unseal"}', values: '1x30'}
      - {series: 'hostcheck_join_since_timestamp_seconds{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '0x30'}
      - {series: 'hostcheck_roles_readable{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '0x30'}
      - {series: 'up{job="strongroom", cluster="test", node="test-1", instance="test1"}', values: '1x30'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="test", node="test-1", instance="test1"}', values: '1x30'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="test", node="test-1", instance="test1", state="active"}', values: '1x30'}
    promql_expr_test:
      - {expr: 'sum(instance:hostcheck_agent:up)', eval_time: 25m, exp_samples: [{value: 2}]}
      - {expr: 'count(instance:hostcheck_server_state:info)', eval_time: 25m, exp_samples: [{value: 3}]}
      - {expr: 'count(instance:hostcheck_serving:info)', eval_time: 25m, exp_samples: [{value: 1}]}
      - {expr: 'count(instance:hostcheck_outage:info)', eval_time: 25m, exp_samples: [{value: 2}]}
      - {expr: 'count(cluster:hostcheck_started:info)', eval_time: 25m, exp_samples: [{value: 2}]}
      - {expr: 'count(cluster:hostcheck_outage:info)', eval_time: 25m, exp_samples: [{value: 1}]}
    alert_rule_test:
      - {alertname: StrongroomNoActiveNode, eval_time: 2m30s}
      - alertname: StrongroomNoActiveNode
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "The cluster prod has no active node: prod-1 is unreachable, prod-2 is unreachable"
              description: "No agent answers. Check the machines' power, and the network from Prometheus: see imagebuild help power-cut."
      - alertname: StrongroomNoActiveNode
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "The cluster prod has no active node: prod-1 is sealed, prod-2 is unreachable"
              description: "No client is served until enough servers are unsealed. imagebuild status says who has to act: see imagebuild help power-cut."
      - {alertname: StrongroomNodeSealed, eval_time: 25m}
      - {alertname: StrongroomAgentSilent, eval_time: 25m}
      - {alertname: StrongroomJoinStuck, eval_time: 25m}
      - {alertname: StrongroomRolesUnreadable, eval_time: 25m}

  # Prometheus starts during three outages: a lost quorum, servers that do not start, and a seal without its key.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", cluster="a", node="a-1", instance="a1"}', values: '1x9'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="a", node="a-1", instance="a1"}', values: '1x9'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="a", node="a-1", instance="a1", state="leaderless"}', values: '1x9'}
      - {series: 'hostcheck_verdict{job="strongroom", cluster="a", node="a-1", instance="a1", hostcheck_verdict="pass"}', values: '0x9'}
      - {series: 'hostcheck_verdict{job="strongroom", cluster="a", node="a-1", instance="a1", hostcheck_verdict="unknown"}', values: '1x9'}
      - {series: 'up{job="strongroom", cluster="a", node="a-2", instance="a2"}', values: '0x9'}
      - {series: 'up{job="strongroom", cluster="b", node="b-1", instance="b1"}', values: '1x9'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="b", node="b-1", instance="b1"}', values: '1x9'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="b", node="b-1", instance="b1", state="down"}', values: '1x9'}
      - {series: 'up{job="strongroom", cluster="c", node="c-1", instance="c1"}', values: '1x9'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="c", node="c-1", instance="c1"}', values: '1x9'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="c", node="c-1", instance="c1", state="sealed"}', values: '1x9'}
      - {series: 'hostcheck_seal_failing{job="strongroom", cluster="c", node="c-1", instance="c1"}', values: '1x9'}
    alert_rule_test:
      - alertname: StrongroomNoActiveNode
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations:
              summary: "The cluster a has no active node: a-1 is leaderless, a-2 is unreachable"
              description: "No client is served, because too few voters reach each other. Bring the others back, or see imagebuild help lost-quorum."
          - exp_labels: {severity: critical, cluster: b}
            exp_annotations:
              summary: "The cluster b has no active node: b-1 is down"
              description: "No client is served. imagebuild status says why the servers do not run: see imagebuild help diagnose."
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "The cluster c has no active node: c-1 is sealed"
              description: "No client is served, and the seal cannot use its key: see imagebuild help seal-fails."
      - {alertname: StrongroomNodeNotServing, eval_time: 8m}
      - {alertname: StrongroomNodeNotVerified, eval_time: 8m}

  # A cloud's discovery drops the machines that are off.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1 1 stale'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1 1 stale'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="active"}', values: '1 1 stale'}
    alert_rule_test:
      - alertname: StrongroomNoActiveNode
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "The cluster prod has no active node: Prometheus finds none of its machines"
              description: "No agent answers. Check the machines' power, and the network from Prometheus: see imagebuild help power-cut."
      - alertname: StrongroomNoActiveNode
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "The cluster prod has no active node: Prometheus finds none of its machines"
              description: "No agent answers. Check the machines' power, and the network from Prometheus: see imagebuild help power-cut."

  # A first start with a node that waits for its certificate, and a move whose first node waits for shares.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", cluster="new", node="new-1", instance="new1"}', values: '0x4 1x9'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="new", node="new-1", instance="new1"}', values: '_x5 0x9'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="new", node="new-1", instance="new1", state="uninitialized"}', values: '_x5 1x9'}
      - {series: 'up{job="strongroom", cluster="new", node="new-2", instance="new2"}', values: '0x14'}
      - {series: 'hostcheck_gate_open{job="strongroom-failures", cluster="new", node="new-2", instance="new2"}', values: '0x14'}
      - {series: 'hostcheck_configure_failed{job="strongroom-failures", cluster="new", node="new-2", instance="new2"}', values: '0x14'}
      - {series: 'hostcheck_verdict{job="strongroom-failures", cluster="new", node="new-2", instance="new2", hostcheck_verdict="pass"}', values: '0x14'}
      - {series: 'up{job="strongroom", cluster="moving", node="moving-1", instance="moving1"}', values: '1x14'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="moving", node="moving-1", instance="moving1"}', values: '0x14'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="moving", node="moving-1", instance="moving1", state="sealed"}', values: '1x14'}
    alert_rule_test:
      - {alertname: StrongroomNoActiveNode, eval_time: 4m}
      - {alertname: StrongroomNoActiveNode, eval_time: 12m}
      - {alertname: StrongroomGateClosed, eval_time: 12m}
      - {alertname: StrongroomNodeNotVerified, eval_time: 12m}

  # An election of half a minute, and an active node that only its standby can see.
  - interval: 15s
    input_series:
      - {series: 'up{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x20'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x20'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="standby"}', values: '1x3 stale'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="leaderless"}', values: '_x4 1 1 1 stale'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="active"}', values: '_x7 1x13'}
      - {series: 'up{job="strongroom", cluster="moved", node="moved-1", instance="moved1"}', values: '1x20'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="moved", node="moved-1", instance="moved1"}', values: '1x20'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="moved", node="moved-1", instance="moved1", state="standby"}', values: '1x20'}
    alert_rule_test:
      - {alertname: StrongroomNoActiveNode, eval_time: 1m30s}
      - {alertname: StrongroomNoActiveNode, eval_time: 1m45s}
      - {alertname: StrongroomNoActiveNode, eval_time: 4m}

  # A cluster serves with one node sealed, one down, one off, one in a warm pool and one on its fallback certificate.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x70'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x70'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="active"}', values: '1x70'}
      - {series: 'hostcheck_node_info{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x70'}
      - {series: 'vault_autopilot_failure_tolerance{job="vault", cluster="prod", node="prod-1", instance="prod1"}', values: '0x70'}
      - {series: 'hostcheck_tls_fallback{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1x70'}
      - {series: 'up{job="strongroom", cluster="prod", node="prod-2", instance="prod2"}', values: '1x70'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-2", instance="prod2"}', values: '1x70'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-2", instance="prod2", state="sealed"}', values: '1x70'}
      - {series: 'hostcheck_join_state{job="strongroom", cluster="prod", node="prod-2", instance="prod2", hostcheck_join_state="ready"}', values: '0x30'}
      - {series: 'hostcheck_join_state{job="strongroom", cluster="prod", node="prod-2", instance="prod2", hostcheck_join_state="unseal"}', values: '1x30'}
      - {series: 'hostcheck_join_since_timestamp_seconds{job="strongroom", cluster="prod", node="prod-2", instance="prod2"}', values: '0x30'}
      - {series: 'up{job="strongroom", cluster="prod", node="prod-3", instance="prod3"}', values: '1x70'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-3", instance="prod3"}', values: '1x70'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-3", instance="prod3", state="down"}', values: '1x70'}
      - {series: 'up{job="strongroom", cluster="prod", node="prod-4", instance="prod4"}', values: '0x70'}
      - {series: 'up{job="strongroom", cluster="prod", node="prod-5", instance="prod5"}', values: '1x30 stale'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="prod", node="prod-5", instance="prod5"}', values: '0x30'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-5", instance="prod5", state="uninitialized"}', values: '1x30'}
      - {series: 'hostcheck_join_state{job="strongroom", cluster="prod", node="prod-5", instance="prod5", hostcheck_join_state="ready"}', values: '0x30'}
      - {series: 'hostcheck_join_state{job="strongroom", cluster="prod", node="prod-5", instance="prod5", hostcheck_join_state="held"}', values: '1x30'}
      - {series: 'hostcheck_join_since_timestamp_seconds{job="strongroom", cluster="prod", node="prod-5", instance="prod5"}', values: '0x30'}
      - {series: 'up{job="strongroom", cluster="single", node="single-1", instance="single1"}', values: '1x70'}
      - {series: 'hostcheck_has_joined{job="strongroom", cluster="single", node="single-1", instance="single1"}', values: '1x70'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="single", node="single-1", instance="single1", state="active"}', values: '1x70'}
      - {series: 'hostcheck_node_info{job="strongroom", cluster="single", node="single-1", instance="single1"}', values: '1x70'}
      - {series: 'vault_autopilot_failure_tolerance{job="vault", cluster="single", node="single-1", instance="single1"}', values: '0x70'}
    alert_rule_test:
      - {alertname: StrongroomNoActiveNode, eval_time: 20m}
      - {alertname: StrongroomJoinStuck, eval_time: 20m}
      - {alertname: StrongroomToleranceLow, eval_time: 20m}
      - alertname: StrongroomNodeSealed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, node: prod-2, instance: prod2, state: sealed}
            exp_annotations:
              summary: "The server of prod-2 is sealed"
              description: "It casts no vote and cannot take over. imagebuild status says who has to act: see imagebuild help unsealing."
      - alertname: StrongroomNodeNotServing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, node: prod-3, instance: prod3}
            exp_annotations:
              summary: "The server of prod-3 is down, or cut off from its cluster"
              description: "imagebuild status says why: see imagebuild help node-down."
      - alertname: StrongroomAgentSilent
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, node: prod-4, instance: prod4, job: strongroom}
            exp_annotations:
              summary: "The agent of prod-4 is not reporting"
              description: "The agent is unreachable, or has not verified its node for five minutes. See imagebuild help node-down."
      - alertname: StrongroomToleranceLow
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "The cluster prod cannot survive another failure without prod-2, prod-3, prod-4"
              description: "Autopilot's failure tolerance has been 0 for half an hour. Do not remove a healthy node until it is 1 again: see imagebuild help node-down."
      - alertname: StrongroomFallbackCertificate
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, node: prod-1, instance: prod1, job: strongroom}
            exp_annotations:
              summary: "prod-1 still uses its fallback certificate"
              description: "Its issuer has not given it a certificate of its own. The journal of hostcheck-configure.service says why: see imagebuild help renew-certificates."

  # The certificates expire, and only the job without TLS gets an answer.
  - interval: 1m
    input_series:
      - {series: 'up{job="strongroom", cluster="prod", node="prod-1", instance="prod1"}', values: '1 1 0x9'}
      - {series: 'hostcheck_server_state{job="strongroom", cluster="prod", node="prod-1", instance="prod1", state="active"}', values: '1 1 stale'}
      - {series: 'up{job="strongroom-failures", cluster="prod", node="prod-1", instance="prod1"}', values: '1x11'}
    alert_rule_test:
      - alertname: StrongroomNoActiveNode
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "The cluster prod has no active node: prod-1 is unreachable"
              description: "The agents run, but TLS fails, so the servers' state is unknown. The targets page of Prometheus shows the error. Copy the present certificate to Prometheus (see imagebuild help monitoring), or see imagebuild help expired-certificates."
