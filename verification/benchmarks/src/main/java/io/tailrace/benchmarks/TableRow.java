package io.tailrace.benchmarks;

import static io.tailrace.benchmarks.harness.Figure.MAX;
import static io.tailrace.benchmarks.harness.Figure.MICROS_PER_ROW;
import static io.tailrace.benchmarks.harness.Figure.P50;
import static io.tailrace.benchmarks.harness.Figure.P99;
import static io.tailrace.benchmarks.harness.Figure.ROWS_PER_SECOND;
import static io.tailrace.benchmarks.harness.Figure.SECONDS;
import static io.tailrace.benchmarks.harness.Figure.WAIT_SECONDS;

import io.tailrace.benchmarks.harness.Figure;
import java.util.List;

/**
 * A row of {@code run table}, which divides a figure of one subject by that of its baseline in the same round.
 *
 * @param beside what the table calls the baseline
 */
record TableRow(String work, String beside, Subject baseline, Subject subject, Figure figure) {

    private static final String EVENT = "INSERT and commit of an event, ";
    private static final String COMMAND = "INSERT and commit of a command, ";
    private static final String ONE_BROKER = "commit to consumer on one broker, ";
    private static final String LOW_RATE = ONE_BROKER + TableBenchmark.FEW_EVENTS_PER_SECOND + "/s, ";
    private static final String BUSY_CORE = ONE_BROKER + "beside a busy core, ";
    private static final String THREE_BROKERS = "commit to consumer on three brokers, ";
    private static final String SLOW = ", answered in " + TableBenchmark.SLOW_RECEIVER_MILLIS + " ms";
    private static final String PLAIN = "plain table";
    private static final String ROUTER = "EventRouter";
    private static final String CONNECT = "Debezium, exactly once";
    private static final String SCHEDULER = "db-scheduler";
    private static final String CLIENT = "plain HTTP client";
    private static final String RECEIVED = "received events, ";
    private static final String TO_HANDLER = "another service's topic to the handler, ";
    private static final String LISTENER = "plain listener";
    private static final String UNCHECKED = "no contract";
    private static final String USUAL = "its usual";

    static final List<TableRow> ALL = List.of(
            new TableRow(EVENT + "SQL", PLAIN, Subject.PLAIN_OUTBOX, Subject.EVENT_SQL, MICROS_PER_ROW),
            new TableRow(EVENT + "Java", PLAIN, Subject.PLAIN_OUTBOX, Subject.EVENT_JAVA, MICROS_PER_ROW),
            new TableRow(COMMAND + "SQL", SCHEDULER, Subject.SCHEDULED_TASK, Subject.COMMAND_SQL, MICROS_PER_ROW),
            new TableRow(COMMAND + "Java", SCHEDULER, Subject.SCHEDULED_TASK, Subject.COMMAND_JAVA, MICROS_PER_ROW),
            new TableRow(
                    COMMAND + "deduplicated, with a tenant",
                    "without a tenant",
                    Subject.DEDUPLICATED,
                    Subject.DEDUPLICATED_TENANT,
                    MICROS_PER_ROW),
            rate("a backlog from the WAL to its destination", ROUTER, Subject.BACKLOG_PEER, Subject.BACKLOG),
            new TableRow(ONE_BROKER + "p50", ROUTER, Subject.LATENCY_PEER, Subject.LATENCY, P50),
            new TableRow(ONE_BROKER + "p99", ROUTER, Subject.LATENCY_PEER, Subject.LATENCY, P99),
            new TableRow(ONE_BROKER + "maximum", ROUTER, Subject.LATENCY_PEER, Subject.LATENCY, MAX),
            new TableRow(LOW_RATE + "p50", ROUTER, Subject.LOW_RATE_PEER, Subject.LOW_RATE, P50),
            new TableRow(LOW_RATE + "p99", ROUTER, Subject.LOW_RATE_PEER, Subject.LOW_RATE, P99),
            new TableRow(BUSY_CORE + "p50", ROUTER, Subject.BUSY_CORE_PEER, Subject.BUSY_CORE, P50),
            new TableRow(BUSY_CORE + "p99", ROUTER, Subject.BUSY_CORE_PEER, Subject.BUSY_CORE, P99),
            new TableRow(THREE_BROKERS + "p50", CONNECT, Subject.CLUSTER_PEER, Subject.CLUSTER, P50),
            new TableRow(THREE_BROKERS + "p99", CONNECT, Subject.CLUSTER_PEER, Subject.CLUSTER, P99),
            new TableRow(THREE_BROKERS + "maximum", CONNECT, Subject.CLUSTER_PEER, Subject.CLUSTER, MAX),
            rate("commands, a transaction each", SCHEDULER, Subject.COMMANDS_PEER, Subject.COMMANDS),
            rate("the same in a JVM's first minute of load", SCHEDULER, Subject.COLD_PEER, Subject.COLD),
            rate("commands, shared transactions", SCHEDULER, Subject.COMMANDS_PEER, Subject.COMMANDS_SHARED),
            rate("a subscription, shared transactions", SCHEDULER, Subject.COMMANDS_PEER, Subject.EVENTS_SHARED),
            rate(
                    "commands, a transaction each, %d ms for each flush"
                            .formatted(TableBenchmark.SLOW_FLUSH.toMillis()),
                    SCHEDULER,
                    Subject.SLOW_COMMITS_PEER,
                    Subject.SLOW_COMMITS),
            rate("Spring and JPA: @OnCommand, a transaction each", SCHEDULER, Subject.SPRING_PEER, Subject.SPRING),
            rate("Spring and JPA: @OnCommand, shared", SCHEDULER, Subject.SPRING_PEER, Subject.SPRING_SHARED),
            rate("Spring and JPA: @OnEvent, shared", SCHEDULER, Subject.SPRING_PEER, Subject.SPRING_EVENTS),
            new TableRow(
                    "another tenant's command behind an import",
                    "the import",
                    Subject.IMPORT,
                    Subject.IMPORT,
                    WAIT_SECONDS),
            rate("db-scheduler while vacuum is held back", USUAL, Subject.UNHELD_PEER, Subject.HELD_PEER),
            rate("Tailrace while vacuum is held back", USUAL, Subject.UNHELD, Subject.HELD),
            rate("webhooks of commands", CLIENT, Subject.WEBHOOKS_PEER, Subject.WEBHOOKS),
            rate("webhooks of a subscription", CLIENT, Subject.WEBHOOKS_PEER, Subject.WEBHOOK_EVENTS),
            rate("webhooks of commands" + SLOW, CLIENT, Subject.SLOW_WEBHOOKS_PEER, Subject.SLOW_WEBHOOKS),
            rate("webhooks of a subscription" + SLOW, CLIENT, Subject.SLOW_WEBHOOKS_PEER, Subject.SLOW_WEBHOOK_EVENTS),
            rate(RECEIVED + "a transaction each", LISTENER, Subject.RECEIVING_PEER, Subject.RECEIVING),
            rate(RECEIVED + "shared transactions", LISTENER, Subject.RECEIVING_SHARED_PEER, Subject.RECEIVING_SHARED),
            new TableRow(TO_HANDLER + "p50", LISTENER, Subject.RECEIVING_LATENCY_PEER, Subject.RECEIVING_LATENCY, P50),
            new TableRow(TO_HANDLER + "p99", LISTENER, Subject.RECEIVING_LATENCY_PEER, Subject.RECEIVING_LATENCY, P99),
            new TableRow(
                    TO_HANDLER + "maximum", LISTENER, Subject.RECEIVING_LATENCY_PEER, Subject.RECEIVING_LATENCY, MAX),
            rate("a backlog, checked and encoded as Avro", UNCHECKED, Subject.WITHOUT_CONTRACT, Subject.AVRO),
            rate("a backlog, checked by a JSON Schema", UNCHECKED, Subject.WITHOUT_CONTRACT, Subject.JSON_SCHEMA));

    private static TableRow rate(String work, String beside, Subject baseline, Subject subject) {
        return new TableRow(work, beside, baseline, subject, ROWS_PER_SECOND);
    }

    /** A wait is compared with the time of its turn. */
    Figure baselineFigure() {
        return figure == WAIT_SECONDS ? SECONDS : figure;
    }

    boolean isHigherBetter() {
        return figure == ROWS_PER_SECOND;
    }

    String text(double value) {
        return figure.text(value)
                + switch (figure) {
                    case ROWS_PER_SECOND -> "/s";
                    case MICROS_PER_ROW -> " µs";
                    case WAIT_SECONDS -> " s";
                    default -> " ms";
                };
    }
}
