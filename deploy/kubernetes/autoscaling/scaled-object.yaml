# Scales the executors with KEDA. Set serverAddress, and the namespace in the query if yours differs.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: tailrace-executor
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: executor}
spec:
  scaleTargetRef:
    name: tailrace-executor
  # Never 0: only running executors report lateness, and they also run the upkeep.
  minReplicaCount: 2
  # At most topics.partitions, which is 3 by default.
  # Each executor opens up to 20 database connections by default, and more for subscriptions.
  maxReplicaCount: 3
  advanced:
    horizontalPodAutoscalerConfig:
      # Each change rebalances the consumer group.
      behavior:
        scaleUp:
          stabilizationWindowSeconds: 60
        scaleDown:
          stabilizationWindowSeconds: 600
          policies:
            - {type: Pods, value: 1, periodSeconds: 120}
  triggers:
    - type: prometheus
      # The number of executors is the query's value divided by the threshold.
      metricType: AverageValue
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        threshold: "0.8"
        # Missing metrics keep the current number.
        ignoreNullValues: "false"
        # The busy workers, counted in executors, times a factor that rises from 1 to 2 as rows start 1 to 2 s late.
        # Lateness alone would mislead: rows that were paused, blocked or queued behind one key start late while
        # workers are idle, and more executors would not help them.
        query: |
          max(
            sum by (source, subscription) (
              avg_over_time(tailrace_executor_running{namespace="tailrace"}[2m])
              / tailrace_executor_workers{namespace="tailrace"}
            )
            * clamp(
              sum by (source, subscription) (rate(tailrace_executor_due_lag_seconds_sum{namespace="tailrace"}[2m]))
              / clamp_min(sum by (source, subscription) (rate(tailrace_executor_due_lag_seconds_count{namespace="tailrace"}[2m])), 1e-9),
              1, 2
            )
          )
