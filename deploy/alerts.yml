# Alert rules for Prometheus. docs/run/monitoring.md explains the setup, and alerts.test.yml tests them.
# A critical alert means that rows have stopped or can be lost. A warning can wait for working hours.
# Scrape at least every 30 s. The label namespace of a target, if it has one, keeps installations apart.
groups:
  - name: tailrace-engine
    rules:
      - alert: TailraceNoEngine
        # A slot that was seen within a day is missed by name.
        expr: |
          (
            group by (namespace, slot) (present_over_time(tailrace_engine_lease_held[1d]))
            unless group by (namespace, slot) (tailrace_engine_lease_held)
          )
          or on () absent(tailrace_engine_lease_held)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No engine is scraped, so rows are not captured and nothing watches the slot.
          runbook: runbooks/TailraceNoEngine.md
      - alert: TailraceNoActiveEngine
        expr: max by (namespace, slot) (tailrace_engine_lease_held) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No engine holds the lease of slot {{ $labels.slot }}.
          runbook: runbooks/TailraceNoActiveEngine.md
      - alert: TailraceEngineStalled
        # Unlike the age of the heartbeat, the position does not start again when failing engines take turns.
        expr: |
          group by (namespace, slot) (tailrace_engine_slot_active >= 0)
          unless (
            max by (namespace, slot) (max_over_time(tailrace_engine_position_lsn[2m]))
            > min by (namespace, slot) (min_over_time(tailrace_engine_position_lsn[2m]))
          )
          unless sum by (namespace, slot) (increase(tailrace_engine_rows_total[2m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The engine of slot {{ $labels.slot }} makes no progress.
          runbook: runbooks/TailraceEngineStalled.md
      - alert: TailraceHeartbeatOld
        expr: max by (namespace, slot) (tailrace_engine_heartbeat_age_seconds) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The engine of slot {{ $labels.slot }} is over a minute behind, or cannot write heartbeats.
          runbook: runbooks/TailraceHeartbeatOld.md
      - alert: TailraceEngineRestarts
        expr: sum by (namespace, slot) (increase(tailrace_engine_restarts_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: The engine of slot {{ $labels.slot }} restarts repeatedly.
          runbook: runbooks/TailraceEngineRestarts.md
      - alert: TailraceNoStandby
        # Only a slot that had a standby for an hour of the last day needs one. Kafka Connect runs none.
        expr: |
          max by (namespace, slot) (tailrace_engine_state{state="standby"}) < 1
          and count_over_time((max by (namespace, slot) (tailrace_engine_state{state="standby"}) == 1)[1d:5m]) >= 12
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Slot {{ $labels.slot }} has lost its standby engine.
          runbook: runbooks/TailraceNoStandby.md
      - alert: TailraceMovedTableBroken
        expr: max by (namespace, slot) (tailrace_engine_moved_tables_broken) > 0
        labels: {severity: critical}
        annotations:
          summary: A table that slot {{ $labels.slot }} took over from Debezium is not published, or has missed rows.
          runbook: runbooks/TailraceMovedTableBroken.md

  - name: tailrace-slot
    rules:
      - alert: TailraceSlotAtRisk
        # "< Inf" drops NaN samples. One of them would silence the prediction for half an hour.
        expr: |
          min by (namespace, slot) (tailrace_engine_slot_safe_wal_bytes) < max by (namespace, slot) (tailrace_engine_slot_retained_bytes) / 4
          or (
            min by (namespace, slot) (tailrace_engine_slot_safe_wal_bytes) < Inf
            and predict_linear((min by (namespace, slot) (tailrace_engine_slot_safe_wal_bytes) < Inf)[30m:1m], 3600) < 0
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Slot {{ $labels.slot }} has used 80% of its WAL limit, or reaches the limit within an hour.
          runbook: runbooks/TailraceSlotAtRisk.md
      - alert: TailraceSlotLarge
        expr: max by (namespace, slot) (tailrace_engine_slot_retained_bytes) > 10e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Slot {{ $labels.slot }} retains more than 10 GB of WAL.
          runbook: runbooks/TailraceSlotLarge.md
      - alert: TailraceSlotLost
        # The process exits soon after the loss, so one sample must suffice.
        expr: max by (namespace, slot) (max_over_time(tailrace_engine_slot_lost[5m])) == 1
        labels: {severity: critical}
        annotations:
          summary: The server removed WAL that slot {{ $labels.slot }} had not read.
          runbook: runbooks/TailraceSlotLost.md
      - alert: TailraceSlotUnknown
        expr: |
          group by (namespace, slot) (tailrace_engine_lease_held)
          unless group by (namespace, slot) (tailrace_engine_slot_active >= 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Slot {{ $labels.slot }} is missing, or its database does not respond.
          runbook: runbooks/TailraceSlotUnknown.md

  - name: tailrace-router
    rules:
      - alert: TailraceNoRouter
        # A router that cannot start reports a backlog of NaN.
        expr: |
          (group by (namespace) (present_over_time(tailrace_pending_rows[1d])) or on () absent(tailrace_pending_rows))
          unless on (namespace) (tailrace_pending_rows >= 0 or tailrace_router_suspended > 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No router is scraped, or none can read its backlog.
          runbook: runbooks/TailraceNoRouter.md
      - alert: TailraceRouterNotConsuming
        # The backlog shows this only if new rows arrive, but retries and scheduled commands wait too.
        expr: max by (namespace) (tailrace_router_consuming) < 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Routers are up, but none reads from Kafka.
          runbook: runbooks/TailraceRouterNotConsuming.md
      - alert: TailraceRouterBacklog
        expr: max by (namespace, source) (tailrace_oldest_pending_age_seconds) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Captured rows of {{ $labels.source }} have waited over a minute for the router.
          runbook: runbooks/TailraceRouterBacklog.md
      - alert: TailraceRoutingSuspended
        expr: max by (namespace) (tailrace_router_suspended) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Nothing is routed, because Kafka is down or an internal topic cannot be written.
          runbook: runbooks/TailraceRoutingSuspended.md
      - alert: TailraceHangingTransaction
        expr: max by (namespace) (tailrace_router_hanging_transaction) > 0
        labels: {severity: critical}
        annotations:
          summary: A hanging Kafka transaction blocks delivery.
          runbook: runbooks/TailraceHangingTransaction.md
      - alert: TailraceDestinationDown
        expr: |
          max by (namespace, topic) (tailrace_router_topic_down)
          and on (namespace) tailrace_router_destinations_down > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Events wait for the topic {{ $labels.topic }}.
          runbook: runbooks/TailraceDestinationDown.md
      - alert: TailraceSubscriptionWaiting
        expr: max by (namespace, x) (tailrace_router_subscription_waiting) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The retries and dead letters of subscription {{ $labels.x }} wait for one of its topics.
          runbook: runbooks/TailraceSubscriptionWaiting.md
      - alert: TailraceTopicLost
        expr: max by (namespace, source, topic) (tailrace_router_topic_lost) > 0
        labels: {severity: critical}
        annotations:
          summary: The topic {{ $labels.topic }} was deleted, and the rows of {{ $labels.source }} are not restored yet.
          runbook: runbooks/TailraceTopicLost.md
      - alert: TailraceInboundStopped
        expr: max by (namespace, source, inbound, topic) (tailrace_inbound_refused + tailrace_inbound_waiting) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The events of topic {{ $labels.topic }} are not received.
          runbook: runbooks/TailraceInboundStopped.md
      - alert: TailraceKeysStopped
        expr: sum by (namespace) (tailrace_router_stopped_keys) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A dead letter has stopped its key. Fix the cause that tailrace status names, then run tailrace dlq replay.
          runbook: runbooks/TailraceKeysStopped.md
      - alert: TailraceKeyBlocked
        expr: max by (namespace) (tailrace_router_oldest_blocked_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A key has been blocked for an hour.
          runbook: runbooks/TailraceKeyBlocked.md
      - alert: TailraceWaitingRowsLarge
        # Each of two routers holds all waiting rows. This is a fifth of the volume in deploy/kubernetes/router.yaml.
        expr: sum by (namespace) (tailrace_router_waiting_bytes) > 2 * 1024^3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Over 2 GiB of rows wait on the routers' disks.
          runbook: runbooks/TailraceWaitingRowsLarge.md
      - alert: TailraceCommandsLate
        expr: histogram_quantile(0.99, sum by (namespace, le) (rate(tailrace_router_lateness_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Commands are dispatched more than a second late.
          runbook: runbooks/TailraceCommandsLate.md
      - alert: TailraceNewDeadLetter
        # The gauge also shows what a router counted before its first scrape, or after its last.
        expr: |
          sum by (namespace, x, reason) (increase(tailrace_router_dead_letters_total[10m])) > 0
          or (
            max by (namespace, x, reason) (tailrace_dead_letters)
            > max by (namespace, x, reason) (tailrace_dead_letters offset 10m)
          )
        labels: {severity: warning}
        annotations:
          summary: A row of {{ $labels.x }} became a dead letter with the reason {{ $labels.reason }}.
          runbook: runbooks/TailraceNewDeadLetter.md
      - alert: TailraceOldDeadLetter
        expr: max by (namespace, x) (tailrace_oldest_dead_letter_age_seconds) > 86400
        labels: {severity: warning}
        annotations:
          summary: A dead letter of {{ $labels.x }} is older than a day.
          runbook: runbooks/TailraceOldDeadLetter.md

  - name: tailrace-executor
    rules:
      - alert: TailraceWorkStalled
        # Missing handlers, circuit breakers and schedules have their own alerts, which wait longer.
        expr: max by (namespace, kind) (tailrace_stalls{kind=~"part-down|no-progress"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Due work makes no progress. The executors' log and tailrace status name the cause.
          runbook: runbooks/TailraceWorkStalled.md
      - alert: TailraceNoExecutor
        expr: |
          (
            group by (namespace, source, subscription) (present_over_time(tailrace_executor_workers[1d]))
            unless group by (namespace, source, subscription) (tailrace_executor_workers)
          )
          or on () absent(tailrace_executor_workers)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No executor is scraped, so handlers do not run.
          runbook: runbooks/TailraceNoExecutor.md
      - alert: TailraceExecutorNotConsuming
        # Only an executor with partitions makes up for one that reads nothing. One without handlers has none.
        expr: |
          min by (namespace, source, subscription) (tailrace_executor_consuming) < 1
          unless group by (namespace, source, subscription) (tailrace_executor_partitions > 0 unless tailrace_executor_consuming < 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Executors of {{ $labels.subscription }} are up, but none reads from Kafka.
          runbook: runbooks/TailraceExecutorNotConsuming.md
      - alert: TailraceDatabaseUnusable
        expr: max by (namespace, source) (tailrace_executor_source_down) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Handlers wait, because the database {{ $labels.source }} is down, read-only or full.
          runbook: runbooks/TailraceDatabaseUnusable.md
      - alert: TailraceHandlersFailing
        # A handler that has never succeeded has no series of completed runs, so this is not a ratio.
        expr: |
          (sum by (namespace, source, subscription, name) (increase(tailrace_executor_processed_total{outcome=~"failed|dead"}[2m])) >= 10)
          unless (
            sum by (namespace, source, subscription, name) (increase(tailrace_executor_processed_total{outcome="completed"}[2m]))
            >= sum by (namespace, source, subscription, name) (increase(tailrace_executor_processed_total{outcome=~"failed|dead"}[2m]))
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Most runs of the handler {{ $labels.name }} fail.
          runbook: runbooks/TailraceHandlersFailing.md
      - alert: TailraceHandlerIgnoresTimeout
        expr: max by (namespace, source, subscription) (tailrace_executor_stuck_handlers) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A handler of {{ $labels.subscription }} ignores its timeout and occupies a worker.
          runbook: runbooks/TailraceHandlerIgnoresTimeout.md
      - alert: TailraceHandlersDiffer
        expr: max by (namespace, source) (tailrace_executor_handler_sets) > 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Executors of {{ $labels.source }} have different handlers and forward commands.
          runbook: runbooks/TailraceHandlersDiffer.md
      - alert: TailraceHandlerMissing
        # An average, because an executor that has the handler but cannot get the rows resumes the name for moments.
        expr: |
          max by (namespace, source, subscription) (avg_over_time(tailrace_executor_paused_names{kind="missing"}[5m])) > 0.5
          or max by (namespace, source, subscription) (tailrace_executor_has_handlers) < 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Rows of {{ $labels.subscription }} wait for a handler that no executor has.
          runbook: runbooks/TailraceHandlerMissing.md
      - alert: TailraceDependencyUnavailable
        expr: max by (namespace, source, subscription, name) (tailrace_executor_unavailable_age_seconds) > 14400
        labels: {severity: warning}
        annotations:
          summary: A row of {{ $labels.name }} has waited four hours for a dependency.
          runbook: runbooks/TailraceDependencyUnavailable.md
      - alert: TailraceScheduleNotSucceeding
        expr: |
          max by (namespace, source, schedule) (tailrace_schedule_overdue_seconds) > 3600
          or max by (namespace, source, schedule) (tailrace_schedule_invalid) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The schedule {{ $labels.schedule }} is invalid, or has been due for an hour without a success.
          runbook: runbooks/TailraceScheduleNotSucceeding.md
      - alert: TailraceScrubLag
        expr: max by (namespace, source) (tailrace_executor_scrub_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Finished rows of {{ $labels.source }} still hold secrets.
          runbook: runbooks/TailraceScrubLag.md
      - alert: TailraceScrubRefused
        expr: sum by (namespace, source) (increase(tailrace_executor_scrub_refused_rows_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: The database {{ $labels.source }} refused to erase the secrets of a row.
          runbook: runbooks/TailraceScrubRefused.md
      - alert: TailraceRowsOverdue
        expr: max by (namespace, source) (tailrace_upkeep_overdue_rows) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: Rows of {{ $labels.source }} are more than 15 minutes overdue.
          runbook: runbooks/TailraceRowsOverdue.md
      - alert: TailraceRowsWrong
        expr: max by (namespace, source, verdict) (tailrace_upkeep_wrong_rows) > 0
        labels: {severity: critical}
        annotations:
          summary: Rows of {{ $labels.source }} are {{ $labels.verdict }}.
          runbook: runbooks/TailraceRowsWrong.md
      - alert: TailraceVerifyBlind
        expr: min by (namespace, source) (tailrace_upkeep_verify_age_seconds) > 3600
        labels: {severity: warning}
        annotations:
          summary: The rows of {{ $labels.source }} have not been verified for an hour.
          runbook: runbooks/TailraceVerifyBlind.md
      - alert: TailraceTopicUnsafe
        expr: max by (namespace, source) (tailrace_upkeep_unsafe_topic_settings) > 0
        labels: {severity: warning}
        annotations:
          summary: Kafka may remove records of {{ $labels.source }} that are still needed.
          runbook: runbooks/TailraceTopicUnsafe.md
      - alert: TailraceTablesGrowing
        # The range bridges a restart, after which the gauge has no value until the first purge.
        expr: >-
          max by (namespace, source) (max_over_time(tailrace_upkeep_purge_blocked[30m])) > 0
          or max by (namespace, source) (
            max by (namespace, source, table) (tailrace_upkeep_table_size_bytes > 10 * 2^30)
            > 2 * max by (namespace, source, table) (tailrace_upkeep_table_size_bytes offset 7d))
        for: 13h
        labels: {severity: warning}
        annotations:
          summary: The tables of {{ $labels.source }} are not purged, or one has doubled in a week.
          runbook: runbooks/TailraceTablesGrowing.md
      - alert: TailraceNoUpkeep
        expr: max by (namespace, source) (tailrace_upkeep_active) < 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: No executor runs the upkeep of {{ $labels.source }}.
          runbook: runbooks/TailraceNoUpkeep.md
