# promtool test rules strongroom.aliases.rules.test.yml
rule_files: [strongroom.aliases.rules.yml]
evaluation_interval: 1m
tests:
  - name: the second id follows the control, and alias_of="" counts each control once
    interval: 1m
    input_series:
      - {series: 'hostcheck_check_status{instance="n1", check="memory-swap-off", hostcheck_check_status="fail"}', values: '1 1 stale'}
      - {series: 'hostcheck_check_status{instance="n1", check="memory-swap-off", hostcheck_check_status="pass"}', values: '_ _ 1 1'}
      - {series: 'hostcheck_check_alias_status{instance="n1", check="memory-not-swapped", alias_of="memory-swap-off", hostcheck_check_status="fail"}', values: '1 1 stale'}
      - {series: 'hostcheck_check_alias_status{instance="n1", check="memory-not-swapped", alias_of="memory-swap-off", hostcheck_check_status="pass"}', values: '_ _ 1 1'}
    promql_expr_test:
      - expr: hostcheck_check_status{check="memory-not-swapped"}
        eval_time: 1m
        exp_samples:
          - {labels: 'hostcheck_check_status{instance="n1", check="memory-not-swapped", alias_of="memory-swap-off", hostcheck_check_status="fail"}', value: 1}
      - expr: hostcheck_check_status{check="memory-not-swapped"}
        eval_time: 3m
        exp_samples:
          - {labels: 'hostcheck_check_status{instance="n1", check="memory-not-swapped", alias_of="memory-swap-off", hostcheck_check_status="pass"}', value: 1}
      - expr: count(hostcheck_check_status{alias_of=""})
        eval_time: 3m
        exp_samples:
          - {labels: '{}', value: 1}
