# Prometheus alert rules. List this file under rule_files.
# Repeat the two rules that name a slot for each of your slots.
# While processes of release 0.1.0 run, use the names in docs/reference/metrics.md#aliases.
groups:
  - name: tailrace
    rules:
      - alert: TailraceHandlerIgnoresTimeout
        expr: max by (source, subscription) (tailrace_executor_stuck_handlers) > 0
        for: 5m
        annotations:
          summary: A handler ignores its timeout. Restart the executor and give the handler's calls timeouts.
      - alert: TailraceHandlersDiffer
        expr: max by (source) (tailrace_executor_handler_sets) > 1
        for: 30m
        annotations:
          summary: Executors have different handlers and forward commands. Remove this rule if that is intended.
      - alert: TailraceDependencyUnavailable
        expr: max by (source, name) (tailrace_executor_unavailable_age_seconds) > 14400
        annotations:
          summary: A row has waited four hours for a dependency. The executor's log names it.
      - alert: TailraceScrubLag
        expr: max by (source) (tailrace_executor_scrub_lag_seconds) > 300
        for: 5m
        annotations:
          summary: Finished rows still hold secrets. See the executor's log.
      - alert: TailraceScrubRefused
        expr: sum by (source) (increase(tailrace_executor_scrub_refused_rows_total[10m])) > 0
        annotations:
          summary: The database refused to scrub a row. The executor's log names it.
      - alert: TailraceRowsOverdue
        expr: max by (source) (tailrace_upkeep_overdue_rows) > 0
        for: 20m
        annotations:
          summary: Rows are overdue. Check the lags and the executor's log.
      - alert: TailraceNoUpkeep
        expr: max by (source) (tailrace_upkeep_active) < 1
        for: 30m
        annotations:
          summary: No executor process runs the upkeep.
      - alert: TailraceRouterBacklog
        expr: max by (source) (tailrace_oldest_pending_age_seconds) > 60
        for: 1m
        annotations:
          summary: Captured rows are not being routed.
      - alert: TailraceNoRouter
        expr: absent(tailrace_pending_rows)
        for: 2m
        annotations:
          summary: No router is scraped.
      - alert: TailraceNewDeadLetter
        expr: sum by (x, reason) (increase(tailrace_router_dead_letters_total[10m])) > 0
        annotations:
          summary: A row became a dead letter.
      - alert: TailraceOldDeadLetter
        expr: max by (x) (tailrace_oldest_dead_letter_age_seconds) > 86400
        annotations:
          summary: A dead letter is older than a day.
      - alert: TailraceKeyBlocked
        expr: max(tailrace_router_oldest_blocked_age_seconds) > 3600
        for: 5m
        annotations:
          summary: A key has been blocked for an hour.
      - alert: TailraceDestinationDown
        expr: max(tailrace_router_destinations_down) > 0
        for: 1m
        annotations:
          summary: Rows wait for a destination. The router's readiness names it.
      - alert: TailraceRoutingSuspended
        expr: max(tailrace_router_suspended) > 0
        for: 1m
        annotations:
          summary: An outage has suspended all routing. The router's readiness names the cause.
      - alert: TailraceCommandsLate
        expr: histogram_quantile(0.99, sum by (le) (rate(tailrace_router_lateness_seconds_bucket[5m]))) > 1
        for: 5m
        annotations:
          summary: Commands are dispatched more than a second late.
      - alert: TailraceNoActiveEngine
        expr: sum by (slot) (tailrace_engine_lease_held) < 1
        for: 1m
        annotations:
          summary: No engine holds the lease.
      - alert: TailraceHeartbeatOld
        expr: max by (slot) (tailrace_engine_heartbeat_age_seconds) > 60
        for: 1m
        annotations:
          summary: The engine is behind or stalled. See docs/run/monitoring.md.
      - alert: TailraceNoEngine
        expr: absent(tailrace_engine_lease_held{slot="tailrace_shop_shop"})
        for: 2m
        annotations:
          summary: No engine is scraped, so its other alerts cannot fire.
      - alert: TailraceSlotLarge
        expr: max by (slot) (tailrace_engine_slot_retained_bytes) > 10e9
        for: 5m
        annotations:
          summary: The slot retains more than 10 GB of WAL.
      - alert: TailraceSlotAtRisk
        # "< Inf" drops NaN samples. One of them would silence the rule for half an hour.
        expr: min by (slot) (predict_linear((tailrace_engine_slot_safe_wal_bytes < Inf)[30m:1m], 3600)) < 0
        for: 5m
        annotations:
          summary: At this rate the slot is lost within an hour.
      - alert: TailraceSlotLost
        expr: max by (slot) (tailrace_engine_slot_lost) == 1
        annotations:
          summary: The server removed unread WAL. See docs/run/recovery.md.
      - alert: TailraceSlotUnknown
        expr: absent(tailrace_engine_slot_active{slot="tailrace_shop_shop"} >= 0)
        for: 5m
        annotations:
          summary: The slot is missing, or the database does not respond.
      - alert: TailraceEngineRestarts
        expr: increase(tailrace_engine_restarts_total[15m]) > 5
        annotations:
          summary: The engine restarts repeatedly. Its log names the cause.
      - alert: TailraceNoStandby
        expr: sum by (slot) (tailrace_engine_state{state="standby"}) < 1
        for: 15m
        annotations:
          summary: No standby engine can take over.
