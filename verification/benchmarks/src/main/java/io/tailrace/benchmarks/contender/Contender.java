package io.tailrace.benchmarks.contender;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The systems that benchmarks compare: Tailrace, and the alternative tools, which are called peers. */
public enum Contender {
    /** Debezium with its EventRouter, at least once, as Debezium Server runs it. */
    EVENT_ROUTER(OutboxKind.EVENT_ROUTER),
    /** The same in a Kafka Connect worker, exactly once. */
    KAFKA_CONNECT(OutboxKind.EVENT_ROUTER),
    /** The db-scheduler library, which locks and fetches due tasks in batches. */
    DB_SCHEDULER(OutboxKind.COMMANDS),
    /** A Spring service with JPA and db-scheduler's starter. */
    DB_SCHEDULER_SPRING(OutboxKind.COMMANDS),
    /** The JDK's HTTP client, which posts from memory. Its database stays unused. */
    HTTP_CLIENT(OutboxKind.TAILRACE),
    /** Kafka's consumer with an inbox table, which handles another service's events. */
    KAFKA_LISTENER(OutboxKind.COMMANDS),
    /** Engine, router and upkeep, from the outbox table to the destination. */
    TAILRACE_EVENTS(OutboxKind.TAILRACE),
    /** Engine, router, executor and upkeep, from the inserted command to its handler's effect. */
    TAILRACE_COMMANDS(OutboxKind.COMMANDS),
    /** The same with a subscription, whose handler shares transactions. */
    TAILRACE_SHARING(OutboxKind.COMMANDS),
    /** The same in a Spring service with JPA and annotated handlers. */
    TAILRACE_SPRING(OutboxKind.COMMANDS),
    /** Engine, router, executor and upkeep, from the inserted command or event to its webhook's receiver. */
    TAILRACE_WEBHOOKS(OutboxKind.TAILRACE),
    /** Engine, router and upkeep with contracts and a registry, for each {@link EventKind}. */
    TAILRACE_CONTRACTS(OutboxKind.TAILRACE),
    /** Engine, router, executor and upkeep, from another service's topic to the handler's effect. */
    TAILRACE_RECEIVING(OutboxKind.COMMANDS);

    /** The tables of a contender's database. */
    public enum OutboxKind {
        /** Tailrace's schema. */
        TAILRACE,
        /** {@code outboxevent}, with the columns that EventRouter expects. */
        EVENT_ROUTER,
        /** Tailrace's schema, db-scheduler's table and the effect table. */
        COMMANDS
    }

    private final OutboxKind outbox;

    Contender(OutboxKind outbox) {
        this.outbox = outbox;
    }

    /** The name in reports. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public OutboxKind outbox() {
        return outbox;
    }

    /** The topic to which the contender would deliver events. */
    public String topic() {
        return isTailrace() ? BenchmarkDatabase.MEASURED.routedTopic() : BenchmarkDatabase.MEASURED.peerTopic();
    }

    /** The topics that must exist before the contender starts. */
    public List<String> topics() {
        return switch (this) {
            case TAILRACE_CONTRACTS ->
                Stream.of(EventKind.values()).map(EventKind::topic).toList();
            case KAFKA_LISTENER, TAILRACE_RECEIVING -> List.of(ReceivedEvents.TOPIC);
            default -> List.of(topic());
        };
    }

    public boolean usesKafka() {
        return this != DB_SCHEDULER && this != DB_SCHEDULER_SPRING && this != HTTP_CLIENT;
    }

    public boolean isTailrace() {
        return this == TAILRACE_EVENTS
                || this == TAILRACE_COMMANDS
                || this == TAILRACE_SHARING
                || this == TAILRACE_SPRING
                || this == TAILRACE_WEBHOOKS
                || this == TAILRACE_CONTRACTS
                || this == TAILRACE_RECEIVING;
    }
}
