package io.tailrace.benchmarks;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** Who does which work in a turn of {@code run table}. Those of inserts have the names of their forms. */
enum Subject {
    PLAIN_OUTBOX,
    EVENT_SQL,
    EVENT_JAVA,
    SCHEDULED_TASK,
    COMMAND_SQL,
    COMMAND_JAVA,
    DEDUPLICATED,
    DEDUPLICATED_TENANT,
    LATENCY_PEER,
    LATENCY,
    LOW_RATE_PEER,
    LOW_RATE,
    BUSY_CORE_PEER,
    BUSY_CORE,
    BACKLOG_PEER,
    BACKLOG,
    COLD_PEER,
    COLD,
    COMMANDS_PEER,
    COMMANDS,
    COMMANDS_SHARED,
    EVENTS_SHARED,
    SLOW_COMMITS_PEER,
    SLOW_COMMITS,
    UNHELD_PEER,
    HELD_PEER,
    UNHELD,
    HELD,
    IMPORT,
    SPRING_PEER,
    SPRING,
    SPRING_SHARED,
    SPRING_EVENTS,
    CLUSTER_PEER,
    CLUSTER,
    WEBHOOKS_PEER,
    WEBHOOKS,
    WEBHOOK_EVENTS,
    SLOW_WEBHOOKS_PEER,
    SLOW_WEBHOOKS,
    SLOW_WEBHOOK_EVENTS,
    RECEIVING_PEER,
    RECEIVING,
    RECEIVING_SHARED_PEER,
    RECEIVING_SHARED,
    RECEIVING_LATENCY_PEER,
    RECEIVING_LATENCY,
    WITHOUT_CONTRACT,
    AVRO,
    JSON_SCHEMA;

    @JsonValue
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
