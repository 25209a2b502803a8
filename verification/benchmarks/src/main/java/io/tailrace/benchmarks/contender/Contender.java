package io.tailrace.benchmarks.contender;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The systems that benchmarks compare: parts of Tailrace, alternative tools (peers) and minimal upper bounds (limits). */
public enum Contender {
    /** Reads and discards the replication stream: the upper bound for any WAL reader. */
    LIMIT_READ("limit-read", OutboxKind.TAILRACE),
    /** Sends each row's bytes from the replication stream to a plain producer: the upper bound for capture into Kafka. */
    LIMIT_READ_PRODUCE("limit-read-produce", OutboxKind.TAILRACE),
    /** Debezium with its EventRouter, as Debezium Server runs it. */
    PEER_EVENTROUTER("peer-eventrouter", OutboxKind.EVENT_ROUTER),
    /** Tailrace's engine, capturing the outbox table. */
    TAILRACE_TABLE("tailrace-table", OutboxKind.TAILRACE),
    /** Tailrace's engine, capturing WAL messages. */
    TAILRACE_MESSAGE("tailrace-message", OutboxKind.TAILRACE_MESSAGES),
    /** Copies raw records unchanged in Kafka transactions: the upper bound for a router. */
    LIMIT_COPY("limit-copy", OutboxKind.TAILRACE),
    /** The engine, then a copy that commits after every poll: the lowest latency of two Kafka transactions. */
    LIMIT_TWO_HOPS("limit-two-hops", OutboxKind.TAILRACE),
    /** Tailrace's router, from the raw topic to the destination, with the default audit feed. */
    TAILRACE_ROUTER("tailrace-router", OutboxKind.TAILRACE),
    /** Tailrace's router without the audit feed. */
    TAILRACE_ROUTER_UNAUDITED("tailrace-router-unaudited", OutboxKind.TAILRACE),
    /** Engine and router in one JVM, from the outbox table to the destination. */
    TAILRACE_WHOLE("tailrace-whole", OutboxKind.TAILRACE),
    /** The db-scheduler library, which locks and fetches due tasks in batches. */
    PEER_DB_SCHEDULER("peer-db-scheduler", OutboxKind.COMMANDS),
    /** A plain poller: SELECT FOR UPDATE SKIP LOCKED, work, mark as done, commit. */
    PEER_SKIP_LOCKED("peer-skip-locked", OutboxKind.COMMANDS),
    /** Engine, router and executor in one JVM, from the inserted command to its handler's effect. */
    TAILRACE_COMMANDS("tailrace-commands", OutboxKind.COMMANDS),
    /** The same with a handler that shares transactions. */
    TAILRACE_COMMANDS_SHARED("tailrace-commands-shared", OutboxKind.COMMANDS),
    /** {@link #TAILRACE_COMMANDS} under a limit that is too high to bind. */
    TAILRACE_COMMANDS_LIMITED("tailrace-commands-limited", OutboxKind.COMMANDS),
    /** {@link #TAILRACE_COMMANDS} with that limit on another name. */
    TAILRACE_OTHER_LIMITED("tailrace-other-limited", OutboxKind.COMMANDS);

    /** The name that {@link #TAILRACE_OTHER_LIMITED} limits. It has the usual handler. */
    public static final String OTHER_NAME = "call-partner";

    public static final List<Contender> CAPTURE =
            List.of(LIMIT_READ, LIMIT_READ_PRODUCE, PEER_EVENTROUTER, TAILRACE_TABLE, TAILRACE_MESSAGE);

    public static final List<Contender> ROUTE =
            List.of(LIMIT_COPY, PEER_EVENTROUTER, TAILRACE_ROUTER, TAILRACE_ROUTER_UNAUDITED);

    public static final List<Contender> LATENCY = List.of(PEER_EVENTROUTER, LIMIT_TWO_HOPS, TAILRACE_WHOLE);

    public static final List<Contender> COMMANDS =
            List.of(PEER_DB_SCHEDULER, PEER_SKIP_LOCKED, TAILRACE_COMMANDS, TAILRACE_COMMANDS_SHARED);

    /** The storage from which a contender reads its rows. */
    public enum OutboxKind {
        /** {@code tailrace.outbox}. */
        TAILRACE,
        /** Messages that {@code tailrace.emit} writes; no table. */
        TAILRACE_MESSAGES,
        /** {@code outboxevent}, with the columns that EventRouter expects. */
        EVENT_ROUTER,
        /** {@code tailrace.internal_command}, the peers' tables and the effect table, in one database. */
        COMMANDS
    }

    private final String text;
    private final OutboxKind outbox;

    Contender(String text, OutboxKind outbox) {
        this.text = text;
        this.outbox = outbox;
    }

    /** The name in reports and on the command line. */
    public String text() {
        return text;
    }

    public OutboxKind outbox() {
        return outbox;
    }

    /** The output topic; empty if the contender only reads, or runs commands. */
    public Optional<String> topic(BenchmarkDatabase database) {
        return switch (this) {
            case LIMIT_READ,
                    PEER_DB_SCHEDULER,
                    PEER_SKIP_LOCKED,
                    TAILRACE_COMMANDS,
                    TAILRACE_COMMANDS_SHARED,
                    TAILRACE_COMMANDS_LIMITED,
                    TAILRACE_OTHER_LIMITED -> Optional.empty();
            case LIMIT_READ_PRODUCE, LIMIT_COPY, LIMIT_TWO_HOPS -> Optional.of(database.limitTopic());
            case PEER_EVENTROUTER -> Optional.of(database.peerTopic());
            case TAILRACE_TABLE, TAILRACE_MESSAGE -> Optional.of(database.rawTopic());
            case TAILRACE_ROUTER, TAILRACE_ROUTER_UNAUDITED, TAILRACE_WHOLE -> Optional.of(database.routedTopic());
        };
    }

    /** The output topics that the harness must create. The engine creates its own. */
    public List<String> requiredTopics(BenchmarkDatabase... databases) {
        boolean createsTopics = this == TAILRACE_TABLE || this == TAILRACE_MESSAGE;
        return createsTopics
                ? List.of()
                : Arrays.stream(databases)
                        .flatMap(database -> topic(database).stream())
                        .toList();
    }

    /** Whether the contender reads the raw topic instead of the WAL. */
    public boolean readsRaw() {
        return this == LIMIT_COPY || this == TAILRACE_ROUTER || this == TAILRACE_ROUTER_UNAUDITED;
    }

    /** Whether a duplicate fails the run. The other contenders guarantee only at-least-once. */
    public boolean isExactlyOnce() {
        return isTailrace() || this == LIMIT_COPY || this == LIMIT_TWO_HOPS;
    }

    public boolean isTailrace() {
        return switch (this) {
            case LIMIT_READ,
                    LIMIT_READ_PRODUCE,
                    LIMIT_COPY,
                    LIMIT_TWO_HOPS,
                    PEER_EVENTROUTER,
                    PEER_DB_SCHEDULER,
                    PEER_SKIP_LOCKED -> false;
            case TAILRACE_TABLE,
                    TAILRACE_MESSAGE,
                    TAILRACE_ROUTER,
                    TAILRACE_ROUTER_UNAUDITED,
                    TAILRACE_WHOLE,
                    TAILRACE_COMMANDS,
                    TAILRACE_COMMANDS_SHARED,
                    TAILRACE_COMMANDS_LIMITED,
                    TAILRACE_OTHER_LIMITED -> true;
        };
    }

    public boolean runsCommands() {
        return outbox == OutboxKind.COMMANDS;
    }

    /** Parses the result of {@link #text()}. */
    public static Contender of(String text) {
        return Arrays.stream(values())
                .filter(contender -> contender.text.equals(text))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException(
                        "contender '" + text + "' is not one of " + texts(List.of(values()))));
    }

    public static List<String> texts(List<Contender> contenders) {
        return contenders.stream().map(Contender::text).toList();
    }
}
