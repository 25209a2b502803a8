# Tests the query of scaled-object.yaml. ../check records it as "load" in rules.yml and runs promtool.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: late rows with busy workers double the load
    interval: 30s
    input_series:
      - {series: 'tailrace_executor_workers{namespace="tailrace", pod="a"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", pod="a"}', values: 8+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", pod="a"}', values: 0+9000x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", pod="a"}', values: 0+300x10}
      - {series: 'tailrace_executor_workers{namespace="tailrace", pod="b"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", pod="b"}', values: 8+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", pod="b"}', values: 0+9000x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", pod="b"}', values: 0+300x10}
    promql_expr_test:
      - {expr: load, eval_time: 5m, exp_samples: [{labels: load, value: 4}]}
  - name: punctual rows count as they are
    interval: 30s
    input_series:
      - {series: 'tailrace_executor_workers{namespace="tailrace", pod="a"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", pod="a"}', values: 4+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", pod="a"}', values: 0+30x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", pod="a"}', values: 0+300x10}
    promql_expr_test:
      - {expr: load, eval_time: 5m, exp_samples: [{labels: load, value: 0.5}]}
  - name: paused or blocked rows start no handler
    interval: 30s
    input_series:
      - {series: 'tailrace_executor_workers{namespace="tailrace", pod="a"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", pod="a"}', values: 0+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", pod="a"}', values: 0+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", pod="a"}', values: 0+0x10}
    promql_expr_test:
      - {expr: load, eval_time: 5m, exp_samples: [{labels: load, value: 0}]}
  - name: one key that is an hour late occupies one worker
    interval: 30s
    input_series:
      - {series: 'tailrace_executor_workers{namespace="tailrace", pod="a"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", pod="a"}', values: 1+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", pod="a"}', values: 0+1080000x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", pod="a"}', values: 0+300x10}
    promql_expr_test:
      - {expr: load, eval_time: 5m, exp_samples: [{labels: load, value: 0.25}]}
  - name: an idle subscription does not hide late commands
    interval: 30s
    input_series:
      - {series: 'tailrace_executor_workers{namespace="tailrace", subscription="commands"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", subscription="commands"}', values: 8+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", subscription="commands"}', values: 0+9000x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", subscription="commands"}', values: 0+300x10}
      - {series: 'tailrace_executor_workers{namespace="tailrace", subscription="billing"}', values: 8+0x10}
      - {series: 'tailrace_executor_running{namespace="tailrace", subscription="billing"}', values: 0+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_sum{namespace="tailrace", subscription="billing"}', values: 0+0x10}
      - {series: 'tailrace_executor_due_lag_seconds_count{namespace="tailrace", subscription="billing"}', values: 0+0x10}
    promql_expr_test:
      - {expr: load, eval_time: 5m, exp_samples: [{labels: load, value: 2}]}
