# Unit tests of alerts.yml: promtool test rules deploy/alerts.test.yml
# There is one sample a minute. "0x9" is ten zeros, "0+5x2" is 0 5 10, and "_x10" is ten missed scrapes.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: the engine of one of two sources exits
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a"}', values: 1x4 stale _x9 1x5}
      - {series: 'tailrace_engine_lease_held{slot="books",instance="b"}', values: 1x20}
    alert_rule_test:
      - {alertname: TailraceNoEngine, eval_time: 6m}
      - alertname: TailraceNoEngine
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: No engine is scraped, so rows are not captured and nothing watches the slot.
              runbook: runbooks/TailraceNoEngine.md
      - {alertname: TailraceNoEngine, eval_time: 16m}

  - name: the only engine exits, which is one alert
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a"}', values: 1x4 stale _x9 1x5}
    alert_rule_test:
      - alertname: TailraceNoEngine
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: No engine is scraped, so rows are not captured and nothing watches the slot.
              runbook: runbooks/TailraceNoEngine.md
      - {alertname: TailraceNoEngine, eval_time: 16m}

  - name: no engine was ever scraped
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a"}', values: _x10 1x5}
    alert_rule_test:
      - alertname: TailraceNoEngine
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No engine is scraped, so rows are not captured and nothing watches the slot.
              runbook: runbooks/TailraceNoEngine.md
      - {alertname: TailraceNoEngine, eval_time: 11m}

  - name: another installation has a slot of the same name
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a",namespace="live"}', values: 1x4 stale}
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="b",namespace="staging"}', values: 1x20}
    alert_rule_test:
      - alertname: TailraceNoEngine
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: live, slot: shop}
            exp_annotations:
              summary: No engine is scraped, so rows are not captured and nothing watches the slot.
              runbook: runbooks/TailraceNoEngine.md

  - name: neither engine gets the lease
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a"}', values: 1x4 0x9}
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="b"}', values: 0x9 1x4}
    alert_rule_test:
      - {alertname: TailraceNoActiveEngine, eval_time: 5m}
      - alertname: TailraceNoActiveEngine
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: No engine holds the lease of slot shop.
              runbook: runbooks/TailraceNoActiveEngine.md
      - {alertname: TailraceNoActiveEngine, eval_time: 11m}

  - name: the position stands still
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="a"}', values: 1x20}
      - {series: 'tailrace_engine_position_lsn{slot="shop",instance="a"}', values: 100+100x4 500x9 600+100x5}
      - {series: 'tailrace_engine_rows_total{slot="shop",instance="a"}', values: 7x20}
    alert_rule_test:
      - {alertname: TailraceEngineStalled, eval_time: 4m}
      - alertname: TailraceEngineStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: The engine of slot shop makes no progress.
              runbook: runbooks/TailraceEngineStalled.md
      - {alertname: TailraceEngineStalled, eval_time: 17m}

  - name: two failing engines take turns, and neither has a position
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="a"}', values: 0x12}
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="b"}', values: 0x12}
      - {series: 'tailrace_engine_position_lsn{slot="shop",instance="a"}', values: 100 200 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN}
      - {series: 'tailrace_engine_position_lsn{slot="shop",instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN 300+100x3}
    alert_rule_test:
      - alertname: TailraceEngineStalled
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: The engine of slot shop makes no progress.
              runbook: runbooks/TailraceEngineStalled.md
      - {alertname: TailraceEngineStalled, eval_time: 12m}

  - name: the rows of a large transaction flow while the position stands still
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="a"}', values: 1x10}
      - {series: 'tailrace_engine_position_lsn{slot="shop",instance="a"}', values: 500x10}
      - {series: 'tailrace_engine_rows_total{slot="shop",instance="a"}', values: 0+1000x10}
    alert_rule_test:
      - {alertname: TailraceEngineStalled, eval_time: 10m}

  - name: the active engine falls behind
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_heartbeat_age_seconds{slot="shop",instance="a"}', values: 3x4 90x5 3x4}
      - {series: 'tailrace_engine_heartbeat_age_seconds{slot="shop",instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN}
    alert_rule_test:
      - {alertname: TailraceHeartbeatOld, eval_time: 5m}
      - alertname: TailraceHeartbeatOld
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, slot: shop}
            exp_annotations:
              summary: The engine of slot shop is over a minute behind, or cannot write heartbeats.
              runbook: runbooks/TailraceHeartbeatOld.md
      - {alertname: TailraceHeartbeatOld, eval_time: 12m}

  - name: two engines share the restarts
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_restarts_total{slot="shop",instance="a"}', values: 0x15 1+1x3 4x20}
      - {series: 'tailrace_engine_restarts_total{slot="shop",instance="b"}', values: 0x15 1+1x3 4x20}
    alert_rule_test:
      - {alertname: TailraceEngineRestarts, eval_time: 16m}
      - alertname: TailraceEngineRestarts
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, slot: shop}
            exp_annotations:
              summary: The engine of slot shop restarts repeatedly.
              runbook: runbooks/TailraceEngineRestarts.md
      - {alertname: TailraceEngineRestarts, eval_time: 38m}

  - name: the standby exits and returns
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_state{slot="shop",instance="a",state="standby"}', values: 0x130}
      - {series: 'tailrace_engine_state{slot="shop",instance="b",state="standby"}', values: 1x89 stale _x29 1x10}
    alert_rule_test:
      - {alertname: TailraceNoStandby, eval_time: 100m}
      - alertname: TailraceNoStandby
        eval_time: 110m
        exp_alerts:
          - exp_labels: {severity: warning, slot: shop}
            exp_annotations:
              summary: Slot shop has lost its standby engine.
              runbook: runbooks/TailraceNoStandby.md
      - {alertname: TailraceNoStandby, eval_time: 122m}

  - name: a rolling update or a rebalance of Kafka Connect has a standby for a short time
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_state{slot="shop",instance="a",state="standby"}', values: 0x9 1x5 0x60}
    alert_rule_test:
      - {alertname: TailraceNoStandby, eval_time: 70m}

  - name: the slot grows quickly until its limit is raised
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_safe_wal_bytes{slot="shop",instance="a"}', values: 8e9-1e8x19 NaN 5.9e9-1e8x19 50e9x5}
      - {series: 'tailrace_engine_slot_retained_bytes{slot="shop",instance="a"}', values: 0+1e8x46}
    alert_rule_test:
      - {alertname: TailraceSlotAtRisk, eval_time: 15m}
      - alertname: TailraceSlotAtRisk
        eval_time: 39m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: Slot shop has used 80% of its WAL limit, or reaches the limit within an hour.
              runbook: runbooks/TailraceSlotAtRisk.md
      - {alertname: TailraceSlotAtRisk, eval_time: 45m}

  - name: the slot rests near its limit
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_safe_wal_bytes{slot="shop",instance="a"}', values: 1e9x9 8e9x4}
      - {series: 'tailrace_engine_slot_retained_bytes{slot="shop",instance="a"}', values: 7e9x9 1e6x4}
    alert_rule_test:
      - {alertname: TailraceSlotAtRisk, eval_time: 3m}
      - alertname: TailraceSlotAtRisk
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: Slot shop has used 80% of its WAL limit, or reaches the limit within an hour.
              runbook: runbooks/TailraceSlotAtRisk.md
      - {alertname: TailraceSlotAtRisk, eval_time: 12m}

  - name: the limit is removed
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_safe_wal_bytes{slot="shop",instance="a"}', values: 8e9-3e8x9 NaN NaN NaN}
      - {series: 'tailrace_engine_slot_retained_bytes{slot="shop",instance="a"}', values: 0+3e8x12}
    alert_rule_test:
      - alertname: TailraceSlotAtRisk
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: Slot shop has used 80% of its WAL limit, or reaches the limit within an hour.
              runbook: runbooks/TailraceSlotAtRisk.md
      - {alertname: TailraceSlotAtRisk, eval_time: 11m}

  - name: a slot without a limit grows
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_retained_bytes{slot="shop",instance="a"}', values: 1e6x4 11e9x9 1e6x4}
    alert_rule_test:
      - {alertname: TailraceSlotLarge, eval_time: 9m}
      - alertname: TailraceSlotLarge
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, slot: shop}
            exp_annotations:
              summary: Slot shop retains more than 10 GB of WAL.
              runbook: runbooks/TailraceSlotLarge.md
      - {alertname: TailraceSlotLarge, eval_time: 16m}

  - name: the trigger of a moved table is disabled, and the table is attached again
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_moved_tables_broken{slot="shop",instance="a"}', values: NaN 0x3 1x4 0x4}
    alert_rule_test:
      - {alertname: TailraceMovedTableBroken, eval_time: 4m}
      - alertname: TailraceMovedTableBroken
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: A table that slot shop took over from Debezium is not published, or has missed rows.
              runbook: runbooks/TailraceMovedTableBroken.md
      - {alertname: TailraceMovedTableBroken, eval_time: 12m}

  - name: the engine exits after one sample
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_slot_lost{slot="shop",instance="a"}', values: 0x4 1 stale _x9 0x4}
    alert_rule_test:
      - {alertname: TailraceSlotLost, eval_time: 4m}
      - alertname: TailraceSlotLost
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: The server removed WAL that slot shop had not read.
              runbook: runbooks/TailraceSlotLost.md
      - {alertname: TailraceSlotLost, eval_time: 17m}

  - name: the database does not respond
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a"}', values: 1x20}
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="a"}', values: 1x4 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN 0x5}
    alert_rule_test:
      - {alertname: TailraceSlotUnknown, eval_time: 8m}
      - alertname: TailraceSlotUnknown
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, slot: shop}
            exp_annotations:
              summary: Slot shop is missing, or its database does not respond.
              runbook: runbooks/TailraceSlotUnknown.md
      - {alertname: TailraceSlotUnknown, eval_time: 16m}

  - name: the router exits
    interval: 1m
    input_series:
      - {series: 'tailrace_pending_rows{source="shop"}', values: 0x4 stale _x9 0x5}
    alert_rule_test:
      - {alertname: TailraceNoRouter, eval_time: 6m}
      - alertname: TailraceNoRouter
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No router is scraped, or none can read its backlog.
              runbook: runbooks/TailraceNoRouter.md
      - {alertname: TailraceNoRouter, eval_time: 16m}

  - name: no router was ever scraped
    interval: 1m
    input_series:
      - {series: 'tailrace_pending_rows{source="shop"}', values: _x10 0x5}
    alert_rule_test:
      - alertname: TailraceNoRouter
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No router is scraped, or none can read its backlog.
              runbook: runbooks/TailraceNoRouter.md
      - {alertname: TailraceNoRouter, eval_time: 11m}

  - name: the router cannot start
    interval: 1m
    input_series:
      - {series: 'tailrace_pending_rows{source="shop"}', values: NaN NaN NaN NaN NaN NaN 0x3}
      - {series: 'tailrace_router_suspended', values: 0x9}
    alert_rule_test:
      - alertname: TailraceNoRouter
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No router is scraped, or none can read its backlog.
              runbook: runbooks/TailraceNoRouter.md
      - {alertname: TailraceNoRouter, eval_time: 7m}

  - name: a suspended router has its own alert
    interval: 1m
    input_series:
      - {series: 'tailrace_pending_rows{source="shop"}', values: 0 NaN NaN NaN NaN NaN NaN}
      - {series: 'tailrace_router_suspended', values: 0 1x5}
    alert_rule_test:
      - {alertname: TailraceNoRouter, eval_time: 6m}

  - name: one router sees a backlog and the other cannot measure
    interval: 1m
    input_series:
      - {series: 'tailrace_oldest_pending_age_seconds{source="shop",instance="a"}', values: 0x4 90x5 0x4}
      - {series: 'tailrace_oldest_pending_age_seconds{source="shop",instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN}
    alert_rule_test:
      - {alertname: TailraceRouterBacklog, eval_time: 5m}
      - alertname: TailraceRouterBacklog
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop}
            exp_annotations:
              summary: Captured rows of shop have waited over a minute for the router.
              runbook: runbooks/TailraceRouterBacklog.md
      - {alertname: TailraceRouterBacklog, eval_time: 12m}

  - name: Kafka is down
    interval: 1m
    input_series:
      - {series: 'tailrace_router_suspended', values: 0x4 1x5 0x4}
    alert_rule_test:
      - {alertname: TailraceRoutingSuspended, eval_time: 5m}
      - alertname: TailraceRoutingSuspended
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Nothing is routed, because Kafka is down or an internal topic cannot be written.
              runbook: runbooks/TailraceRoutingSuspended.md
      - {alertname: TailraceRoutingSuspended, eval_time: 12m}

  - name: a transaction hangs
    interval: 1m
    input_series:
      - {series: 'tailrace_router_hanging_transaction', values: 0x4 1x4 0x4}
    alert_rule_test:
      - {alertname: TailraceHangingTransaction, eval_time: 4m}
      - alertname: TailraceHangingTransaction
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: A hanging Kafka transaction blocks delivery.
              runbook: runbooks/TailraceHangingTransaction.md
      - {alertname: TailraceHangingTransaction, eval_time: 11m}

  - name: a destination is missing
    interval: 1m
    input_series:
      - {series: 'tailrace_router_destinations_down', values: 0x4 1x4 0x4}
      - {series: 'tailrace_router_topic_down{topic="orders",state="missing"}', values: _x5 1x4 stale}
    alert_rule_test:
      - {alertname: TailraceDestinationDown, eval_time: 5m}
      - alertname: TailraceDestinationDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, topic: orders}
            exp_annotations:
              summary: Events wait for the topic orders.
              runbook: runbooks/TailraceDestinationDown.md
      - {alertname: TailraceDestinationDown, eval_time: 11m}

  - name: a subscription waits for its topics
    interval: 1m
    input_series:
      - {series: 'tailrace_router_subscription_waiting{x="billing"}', values: _x5 1x4 stale}
    alert_rule_test:
      - {alertname: TailraceSubscriptionWaiting, eval_time: 5m}
      - alertname: TailraceSubscriptionWaiting
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, x: billing}
            exp_annotations:
              summary: The retries and dead letters of subscription billing wait for one of its topics.
              runbook: runbooks/TailraceSubscriptionWaiting.md
      - {alertname: TailraceSubscriptionWaiting, eval_time: 11m}

  - name: an internal topic was deleted
    interval: 1m
    input_series:
      - {series: 'tailrace_router_topic_lost{topic="shop.commands",source="shop"}', values: _x5 1x4 stale}
    alert_rule_test:
      - {alertname: TailraceTopicLost, eval_time: 4m}
      - alertname: TailraceTopicLost
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop, topic: shop.commands}
            exp_annotations:
              summary: The topic shop.commands was deleted, and the rows of shop are not restored yet.
              runbook: runbooks/TailraceTopicLost.md
      - {alertname: TailraceTopicLost, eval_time: 11m}

  - name: a received topic waits, and is then refused until a seek, while another executor stands by
    interval: 1m
    input_series:
      - {series: 'tailrace_inbound_waiting{instance="a",source="billing",inbound="shop",topic="sales"}', values: 0x4 1x6 0x9}
      - {series: 'tailrace_inbound_refused{instance="a",source="billing",inbound="shop",topic="sales"}', values: 0x11 1x4 0x4}
      - {series: 'tailrace_inbound_waiting{instance="b",source="billing",inbound="shop",topic="sales"}', values: 0x21}
      - {series: 'tailrace_inbound_refused{instance="b",source="billing",inbound="shop",topic="sales"}', values: 0x21}
    alert_rule_test:
      - {alertname: TailraceInboundStopped, eval_time: 9m}
      - alertname: TailraceInboundStopped
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, source: billing, inbound: shop, topic: sales}
            exp_annotations:
              summary: The events of topic sales are not received.
              runbook: runbooks/TailraceInboundStopped.md
      - alertname: TailraceInboundStopped
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, source: billing, inbound: shop, topic: sales}
            exp_annotations:
              summary: The events of topic sales are not received.
              runbook: runbooks/TailraceInboundStopped.md
      - {alertname: TailraceInboundStopped, eval_time: 18m}

  - name: an internal topic is not a destination
    interval: 1m
    input_series:
      - {series: 'tailrace_router_destinations_down', values: 0x5}
      - {series: 'tailrace_router_topic_down{topic="shop.commands",state="missing"}', values: 1x5}
    alert_rule_test:
      - {alertname: TailraceDestinationDown, eval_time: 5m}

  - name: a key stops on one of two routers
    interval: 1m
    input_series:
      - {series: 'tailrace_router_stopped_keys{instance="a"}', values: 0x4 1x5 0x4}
      - {series: 'tailrace_router_stopped_keys{instance="b"}', values: 0x15}
    alert_rule_test:
      - {alertname: TailraceKeysStopped, eval_time: 5m}
      - alertname: TailraceKeysStopped
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: A dead letter has stopped its key. Fix the cause that tailrace status names, then run tailrace dlq replay.
              runbook: runbooks/TailraceKeysStopped.md
      - {alertname: TailraceKeysStopped, eval_time: 12m}

  - name: waiting rows grow on two routers
    interval: 1m
    input_series:
      - {series: 'tailrace_router_waiting_bytes{instance="a"}', values: 1.5e9x15 0x4}
      - {series: 'tailrace_router_waiting_bytes{instance="b"}', values: 0x6 1.5e9x13}
    alert_rule_test:
      - {alertname: TailraceWaitingRowsLarge, eval_time: 11m}
      - alertname: TailraceWaitingRowsLarge
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Over 2 GiB of rows wait on the routers' disks.
              runbook: runbooks/TailraceWaitingRowsLarge.md
      - {alertname: TailraceWaitingRowsLarge, eval_time: 17m}

  - name: a key stays blocked
    interval: 1m
    input_series:
      - {series: 'tailrace_router_oldest_blocked_age_seconds', values: 30x4 4000x9 30x4}
    alert_rule_test:
      - {alertname: TailraceKeyBlocked, eval_time: 9m}
      - alertname: TailraceKeyBlocked
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A key has been blocked for an hour.
              runbook: runbooks/TailraceKeyBlocked.md
      - {alertname: TailraceKeyBlocked, eval_time: 16m}

  - name: commands are five seconds late, and then there are none
    interval: 1m
    input_series:
      - {series: 'tailrace_router_lateness_seconds_bucket{le="0.1"}', values: 0+60x9 540x20}
      - {series: 'tailrace_router_lateness_seconds_bucket{le="5"}', values: 0+60x19 1140x10}
      - {series: 'tailrace_router_lateness_seconds_bucket{le="+Inf"}', values: 0+60x19 1140x10}
    alert_rule_test:
      - {alertname: TailraceCommandsLate, eval_time: 9m}
      - alertname: TailraceCommandsLate
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Commands are dispatched more than a second late.
              runbook: runbooks/TailraceCommandsLate.md
      - {alertname: TailraceCommandsLate, eval_time: 28m}

  - name: a dead letter is replayed before the gauge shows it
    interval: 1m
    input_series:
      - {series: 'tailrace_router_dead_letters_total{x="billing",reason="rejected"}', values: 0x4 1x15}
      - {series: 'tailrace_dead_letters{x="billing",reason="rejected"}', values: 0x20}
    alert_rule_test:
      - {alertname: TailraceNewDeadLetter, eval_time: 4m}
      - alertname: TailraceNewDeadLetter
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, x: billing, reason: rejected}
            exp_annotations:
              summary: A row of billing became a dead letter with the reason rejected.
              runbook: runbooks/TailraceNewDeadLetter.md
      - {alertname: TailraceNewDeadLetter, eval_time: 17m}

  - name: a new router gives up a row before its first scrape
    interval: 1m
    input_series:
      - {series: 'tailrace_dead_letters{x="billing",reason="rejected",instance="a"}', values: 0x11 stale}
      - {series: 'tailrace_dead_letters{x="billing",reason="rejected",instance="b"}', values: _x12 1x15}
      - {series: 'tailrace_router_dead_letters_total{x="billing",reason="rejected",instance="b"}', values: _x12 1x15}
    alert_rule_test:
      - {alertname: TailraceNewDeadLetter, eval_time: 11m}
      - alertname: TailraceNewDeadLetter
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, x: billing, reason: rejected}
            exp_annotations:
              summary: A row of billing became a dead letter with the reason rejected.
              runbook: runbooks/TailraceNewDeadLetter.md
      - {alertname: TailraceNewDeadLetter, eval_time: 25m}

  - name: a dead letter is left for a day
    interval: 1m
    input_series:
      - {series: 'tailrace_oldest_dead_letter_age_seconds{x="events"}', values: 0x4 90000x4 0x4}
    alert_rule_test:
      - {alertname: TailraceOldDeadLetter, eval_time: 4m}
      - alertname: TailraceOldDeadLetter
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, x: events}
            exp_annotations:
              summary: A dead letter of events is older than a day.
              runbook: runbooks/TailraceOldDeadLetter.md
      - {alertname: TailraceOldDeadLetter, eval_time: 11m}

  - name: the executor of a subscription exits
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_workers{source="shop",subscription="commands"}', values: 8x20}
      - {series: 'tailrace_executor_workers{source="shop",subscription="billing"}', values: 4x4 stale _x9 4x5}
    alert_rule_test:
      - {alertname: TailraceNoExecutor, eval_time: 6m}
      - alertname: TailraceNoExecutor
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop, subscription: billing}
            exp_annotations:
              summary: No executor is scraped, so handlers do not run.
              runbook: runbooks/TailraceNoExecutor.md
      - {alertname: TailraceNoExecutor, eval_time: 16m}

  - name: no executor was ever scraped
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_workers{source="shop",subscription="commands"}', values: _x10 8x5}
    alert_rule_test:
      - alertname: TailraceNoExecutor
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No executor is scraped, so handlers do not run.
              runbook: runbooks/TailraceNoExecutor.md
      - {alertname: TailraceNoExecutor, eval_time: 11m}

  - name: one executor loses its consumer group, and then the other, beside a third without handlers
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_consuming{source="shop",subscription="commands",instance="a"}', values: 1 0x14}
      - {series: 'tailrace_executor_consuming{source="shop",subscription="commands",instance="b"}', values: 1x4 0x5 1x4}
      - {series: 'tailrace_executor_consuming{source="shop",subscription="commands",instance="c"}', values: 1x15}
      - {series: 'tailrace_executor_partitions{source="shop",subscription="commands",instance="a"}', values: 6 0x14}
      - {series: 'tailrace_executor_partitions{source="shop",subscription="commands",instance="b"}', values: 6 12x14}
      - {series: 'tailrace_executor_partitions{source="shop",subscription="commands",instance="c"}', values: 0x15}
    alert_rule_test:
      - {alertname: TailraceExecutorNotConsuming, eval_time: 6m}
      - alertname: TailraceExecutorNotConsuming
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop, subscription: commands}
            exp_annotations:
              summary: Executors of commands are up, but none reads from Kafka.
              runbook: runbooks/TailraceExecutorNotConsuming.md
      - {alertname: TailraceExecutorNotConsuming, eval_time: 12m}

  - name: one router loses its consumer group, and then the other
    interval: 1m
    input_series:
      - {series: 'tailrace_router_consuming{instance="a"}', values: 1 0x14}
      - {series: 'tailrace_router_consuming{instance="b"}', values: 1x4 0x5 1x4}
    alert_rule_test:
      - {alertname: TailraceRouterNotConsuming, eval_time: 6m}
      - alertname: TailraceRouterNotConsuming
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Routers are up, but none reads from Kafka.
              runbook: runbooks/TailraceRouterNotConsuming.md
      - {alertname: TailraceRouterNotConsuming, eval_time: 12m}

  - name: the database is read-only
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_source_down{source="shop",subscription="commands"}', values: 0x4 1x5 0x4}
    alert_rule_test:
      - {alertname: TailraceDatabaseUnusable, eval_time: 5m}
      - alertname: TailraceDatabaseUnusable
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop}
            exp_annotations:
              summary: Handlers wait, because the database shop is down, read-only or full.
              runbook: runbooks/TailraceDatabaseUnusable.md
      - {alertname: TailraceDatabaseUnusable, eval_time: 12m}

  - name: a handler starts to fail and recovers
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="completed"}', values: 0+20x4 80x9 100+20x9}
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="failed"}', values: _x5 1+20x9 181x9}
    alert_rule_test:
      - {alertname: TailraceHandlersFailing, eval_time: 5m}
      - alertname: TailraceHandlersFailing
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop, subscription: commands, name: charge}
            exp_annotations:
              summary: Most runs of the handler charge fail.
              runbook: runbooks/TailraceHandlersFailing.md
      - {alertname: TailraceHandlersFailing, eval_time: 22m}

  - name: a handler has never succeeded
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="dead"}', values: 1+20x9 181x9}
    alert_rule_test:
      - alertname: TailraceHandlersFailing
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop, subscription: commands, name: charge}
            exp_annotations:
              summary: Most runs of the handler charge fail.
              runbook: runbooks/TailraceHandlersFailing.md
      - {alertname: TailraceHandlersFailing, eval_time: 18m}

  - name: a busy handler fails now and then
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="completed"}', values: 0+200x10}
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="failed"}', values: 0+20x10}
    alert_rule_test:
      - {alertname: TailraceHandlersFailing, eval_time: 10m}

  - name: a single row uses its attempts
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="failed"}', values: 1 3 4 4x5}
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="dead"}', values: _x3 1x5}
    alert_rule_test:
      - {alertname: TailraceHandlersFailing, eval_time: 4m}
      - {alertname: TailraceHandlersFailing, eval_time: 6m}

  - name: a handler hangs
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_stuck_handlers{source="shop",subscription="commands"}', values: 0x4 1x9 0x4}
    alert_rule_test:
      - {alertname: TailraceHandlerIgnoresTimeout, eval_time: 9m}
      - alertname: TailraceHandlerIgnoresTimeout
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop, subscription: commands}
            exp_annotations:
              summary: A handler of commands ignores its timeout and occupies a worker.
              runbook: runbooks/TailraceHandlerIgnoresTimeout.md
      - {alertname: TailraceHandlerIgnoresTimeout, eval_time: 16m}

  - name: a deployment is left half done
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_handler_sets{source="shop",subscription="commands"}', values: 1x4 2x34 1x4}
    alert_rule_test:
      - {alertname: TailraceHandlersDiffer, eval_time: 34m}
      - alertname: TailraceHandlersDiffer
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: Executors of shop have different handlers and forward commands.
              runbook: runbooks/TailraceHandlersDiffer.md
      - {alertname: TailraceHandlersDiffer, eval_time: 41m}

  - name: an application is not deployed
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_paused_names{source="shop",subscription="commands",kind="missing"}', values: 0x4 1x9 0 1x14 0x9}
      - {series: 'tailrace_executor_has_handlers{source="shop",subscription="billing",instance="run"}', values: 0x40}
      - {series: 'tailrace_executor_has_handlers{source="shop",subscription="billing",instance="app"}', values: _x30 1x9}
    alert_rule_test:
      - {alertname: TailraceHandlerMissing, eval_time: 14m}
      - alertname: TailraceHandlerMissing
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop, subscription: commands}
            exp_annotations:
              summary: Rows of commands wait for a handler that no executor has.
              runbook: runbooks/TailraceHandlerMissing.md
          - exp_labels: {severity: warning, source: shop, subscription: billing}
            exp_annotations:
              summary: Rows of billing wait for a handler that no executor has.
              runbook: runbooks/TailraceHandlerMissing.md
      - {alertname: TailraceHandlerMissing, eval_time: 38m}

  - name: a dependency stays down
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_unavailable_age_seconds{source="shop",subscription="commands",name="charge"}', values: 60x4 15000x4 60x4}
    alert_rule_test:
      - {alertname: TailraceDependencyUnavailable, eval_time: 4m}
      - alertname: TailraceDependencyUnavailable
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop, subscription: commands, name: charge}
            exp_annotations:
              summary: A row of charge has waited four hours for a dependency.
              runbook: runbooks/TailraceDependencyUnavailable.md
      - {alertname: TailraceDependencyUnavailable, eval_time: 11m}

  - name: two executors report one overdue schedule
    interval: 1m
    input_series:
      - {series: 'tailrace_schedule_overdue_seconds{source="shop",schedule="report",instance="a"}', values: 3300+60x10 0x5}
      - {series: 'tailrace_schedule_overdue_seconds{source="shop",schedule="report",instance="b"}', values: 3300+60x10 0x5}
      - {series: 'tailrace_schedule_overdue_seconds{source="shop",schedule="digest",instance="a"}', values: 30x16}
    alert_rule_test:
      - {alertname: TailraceScheduleNotSucceeding, eval_time: 6m}
      - alertname: TailraceScheduleNotSucceeding
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop, schedule: report}
            exp_annotations:
              summary: The schedule report is invalid, or has been due for an hour without a success.
              runbook: runbooks/TailraceScheduleNotSucceeding.md
      - {alertname: TailraceScheduleNotSucceeding, eval_time: 12m}

  - name: a schedule is invalid until it is corrected
    interval: 1m
    input_series:
      - {series: 'tailrace_schedule_invalid{source="shop",schedule="report",instance="a"}', values: 0x5 1x4 0x5}
    alert_rule_test:
      - {alertname: TailraceScheduleNotSucceeding, eval_time: 6m}
      - alertname: TailraceScheduleNotSucceeding
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop, schedule: report}
            exp_annotations:
              summary: The schedule report is invalid, or has been due for an hour without a success.
              runbook: runbooks/TailraceScheduleNotSucceeding.md
      - {alertname: TailraceScheduleNotSucceeding, eval_time: 12m}

  - name: scrubbing falls behind
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_scrub_lag_seconds{source="shop",subscription="commands"}', values: 0x4 400x9 0x4}
    alert_rule_test:
      - {alertname: TailraceScrubLag, eval_time: 9m}
      - alertname: TailraceScrubLag
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: Finished rows of shop still hold secrets.
              runbook: runbooks/TailraceScrubLag.md
      - {alertname: TailraceScrubLag, eval_time: 16m}

  - name: the first scrub is refused
    interval: 1m
    input_series:
      - {series: 'tailrace_executor_scrub_refused_rows_total{source="shop",subscription="commands"}', values: 0x4 1x15}
    alert_rule_test:
      - {alertname: TailraceScrubRefused, eval_time: 4m}
      - alertname: TailraceScrubRefused
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: The database shop refused to erase the secrets of a row.
              runbook: runbooks/TailraceScrubRefused.md
      - {alertname: TailraceScrubRefused, eval_time: 17m}

  - name: rows stay overdue
    interval: 1m
    input_series:
      - {series: 'tailrace_upkeep_overdue_rows{source="shop",instance="a"}', values: 0x4 3x24 0x4}
      - {series: 'tailrace_upkeep_overdue_rows{source="shop",instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN}
    alert_rule_test:
      - {alertname: TailraceRowsOverdue, eval_time: 24m}
      - alertname: TailraceRowsOverdue
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: Rows of shop are more than 15 minutes overdue.
              runbook: runbooks/TailraceRowsOverdue.md
      - {alertname: TailraceRowsOverdue, eval_time: 31m}

  - name: verification finds missing rows, which are then mended
    interval: 1m
    input_series:
      - {series: 'tailrace_upkeep_wrong_rows{source="shop",verdict="missing",instance="a"}', values: 0x4 9x9 0x4}
      - {series: 'tailrace_upkeep_wrong_rows{source="shop",verdict="doubled",instance="a"}', values: 0x19}
      - {series: 'tailrace_upkeep_wrong_rows{source="shop",verdict="missing",instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN}
    alert_rule_test:
      - {alertname: TailraceRowsWrong, eval_time: 4m}
      - alertname: TailraceRowsWrong
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, source: shop, verdict: missing}
            exp_annotations:
              summary: Rows of shop are missing.
              runbook: runbooks/TailraceRowsWrong.md
      - {alertname: TailraceRowsWrong, eval_time: 16m}

  - name: verification stays incomplete
    interval: 1m
    input_series:
      - {series: 'tailrace_upkeep_verify_age_seconds{source="shop",instance="a"}', values: 0+60x69 0+60x4}
      - {series: 'tailrace_upkeep_verify_age_seconds{source="shop",instance="b"}', values: NaN NaN NaN NaN}
    alert_rule_test:
      - {alertname: TailraceVerifyBlind, eval_time: 59m}
      - alertname: TailraceVerifyBlind
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: The rows of shop have not been verified for an hour.
              runbook: runbooks/TailraceVerifyBlind.md
      - {alertname: TailraceVerifyBlind, eval_time: 71m}

  - name: the stream of the subscriptions is compacted
    interval: 1m
    input_series:
      - {series: 'tailrace_upkeep_unsafe_topic_settings{source="shop"}', values: 0 0 1 1 0 0}
    alert_rule_test:
      - {alertname: TailraceTopicUnsafe, eval_time: 1m}
      - alertname: TailraceTopicUnsafe
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: Kafka may remove records of shop that are still needed.
              runbook: runbooks/TailraceTopicUnsafe.md
      - {alertname: TailraceTopicUnsafe, eval_time: 5m}

  - name: three purges in a row are postponed
    interval: 5m
    input_series:
      - {series: 'tailrace_upkeep_purge_blocked{source="shop"}', values: 1x80 NaN 1x80 0x12}
    alert_rule_test:
      - {alertname: TailraceTablesGrowing, eval_time: 12h}
      - alertname: TailraceTablesGrowing
        eval_time: 13h10m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: The tables of shop are not purged, or one has doubled in a week.
              runbook: runbooks/TailraceTablesGrowing.md
      - {alertname: TailraceTablesGrowing, eval_time: 14h10m}

  - name: an executor sees a locked row, beside an invalid schedule
    interval: 1m
    input_series:
      - {series: 'tailrace_stalls{kind="no-progress",instance="a"}', values: 0x2 1x4 0x4}
      - {series: 'tailrace_stalls{kind="no-progress",instance="b"}', values: 0x12}
      - {series: 'tailrace_stalls{kind="schedule-stalled",instance="a"}', values: 1x12}
    alert_rule_test:
      - {alertname: TailraceWorkStalled, eval_time: 3m}
      - alertname: TailraceWorkStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, kind: no-progress}
            exp_annotations:
              summary: Due work makes no progress. The executors' log and tailrace status name the cause.
              runbook: runbooks/TailraceWorkStalled.md
      - {alertname: TailraceWorkStalled, eval_time: 9m}

  - name: no process gets the lock
    interval: 1m
    input_series:
      - {series: 'tailrace_upkeep_active{source="shop"}', values: 1x4 0x34 1x4}
    alert_rule_test:
      - {alertname: TailraceNoUpkeep, eval_time: 34m}
      - alertname: TailraceNoUpkeep
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: warning, source: shop}
            exp_annotations:
              summary: No executor runs the upkeep of shop.
              runbook: runbooks/TailraceNoUpkeep.md
      - {alertname: TailraceNoUpkeep, eval_time: 41m}

  - name: a healthy installation fires nothing; shop has a standby and a WAL limit, books has neither
    interval: 1m
    input_series:
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="a"}', values: 1x40}
      - {series: 'tailrace_engine_state{slot="shop",instance="a",state="standby"}', values: 0x40}
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="a"}', values: 1x40}
      - {series: 'tailrace_engine_slot_lost{slot="shop",instance="a"}', values: 0x40}
      - {series: 'tailrace_engine_position_lsn{slot="shop",instance="a"}', values: 100+100x40}
      - {series: 'tailrace_engine_rows_total{slot="shop",instance="a"}', values: 0+50x40}
      - {series: 'tailrace_engine_restarts_total{slot="shop",instance="a"}', values: 0x11 1x28}
      - {series: 'tailrace_engine_heartbeat_age_seconds{slot="shop",instance="a"}', values: 4x40}
      - {series: 'tailrace_engine_slot_retained_bytes{slot="shop",instance="a"}', values: 1e7x40}
      - {series: 'tailrace_engine_slot_safe_wal_bytes{slot="shop",instance="a"}', values: 8e9x9 7.9e9 8e9x29}
      - {series: 'tailrace_engine_lease_held{slot="shop",instance="b"}', values: 0x40}
      - {series: 'tailrace_engine_state{slot="shop",instance="b",state="standby"}', values: 1x40}
      - {series: 'tailrace_engine_slot_active{slot="shop",instance="b"}', values: 1x40}
      - {series: 'tailrace_engine_position_lsn{slot="shop",instance="b"}', values: &unknown NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN}
      - {series: 'tailrace_engine_heartbeat_age_seconds{slot="shop",instance="b"}', values: *unknown}
      - {series: 'tailrace_engine_lease_held{slot="books",instance="c"}', values: 1x40}
      - {series: 'tailrace_engine_state{slot="books",instance="c",state="standby"}', values: 0x40}
      - {series: 'tailrace_engine_slot_active{slot="books",instance="c"}', values: 1x40}
      - {series: 'tailrace_engine_position_lsn{slot="books",instance="c"}', values: 100+100x40}
      - {series: 'tailrace_engine_rows_total{slot="books",instance="c"}', values: 0x40}
      - {series: 'tailrace_engine_slot_retained_bytes{slot="books",instance="c"}', values: 1e7x40}
      - {series: 'tailrace_engine_slot_safe_wal_bytes{slot="books",instance="c"}', values: *unknown}
      - {series: 'tailrace_pending_rows{source="shop"}', values: NaN 3x39}
      - {series: 'tailrace_oldest_pending_age_seconds{source="shop"}', values: NaN 5x39}
      - {series: 'tailrace_router_suspended', values: 0x40}
      - {series: 'tailrace_router_hanging_transaction', values: 0x40}
      - {series: 'tailrace_router_destinations_down', values: 0x40}
      - {series: 'tailrace_router_stopped_keys', values: 0x40}
      - {series: 'tailrace_router_oldest_blocked_age_seconds', values: 20x40}
      - {series: 'tailrace_router_lateness_seconds_bucket{le="0.1"}', values: 0+60x40}
      - {series: 'tailrace_router_lateness_seconds_bucket{le="+Inf"}', values: 0+60x40}
      - {series: 'tailrace_router_dead_letters_total{x="billing",reason="rejected"}', values: 1x40}
      - {series: 'tailrace_dead_letters{x="billing",reason="rejected"}', values: NaN 1x39}
      - {series: 'tailrace_oldest_dead_letter_age_seconds{x="billing"}', values: NaN 3600+60x39}
      - {series: 'tailrace_executor_workers{source="shop",subscription="commands"}', values: 8x40}
      - {series: 'tailrace_executor_source_down{source="shop",subscription="commands"}', values: 0x40}
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="completed"}', values: 0+200x40}
      - {series: 'tailrace_executor_processed_total{source="shop",subscription="commands",name="charge",outcome="failed"}', values: 0+5x40}
      - {series: 'tailrace_executor_stuck_handlers{source="shop",subscription="commands"}', values: 0x40}
      - {series: 'tailrace_executor_handler_sets{source="shop",subscription="commands"}', values: 1x9 2x4 1x25}
      - {series: 'tailrace_executor_unavailable_age_seconds{source="shop",subscription="commands",name="charge"}', values: 30x40}
      - {series: 'tailrace_executor_scrub_lag_seconds{source="shop",subscription="commands"}', values: 1x40}
      - {series: 'tailrace_executor_scrub_refused_rows_total{source="shop",subscription="commands"}', values: 0x40}
      - {series: 'tailrace_upkeep_active{source="shop"}', values: 0 1x39}
      - {series: 'tailrace_upkeep_overdue_rows{source="shop"}', values: NaN 0x39}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 40m, exp_samples: []}
