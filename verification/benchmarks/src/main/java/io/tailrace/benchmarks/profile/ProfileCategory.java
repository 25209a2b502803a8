package io.tailrace.benchmarks.profile;

import java.util.Arrays;
import java.util.List;

/**
 * The categories to which a CPU profile attributes stack samples. The innermost matching frame decides, unless any
 * frame matches a category with {@link #includesCallees}.
 */
enum ProfileCategory {
    METRICS(
            "Debezium: JMX metrics, LastEvent among them",
            true,
            "io.debezium.pipeline.metrics.",
            "io.debezium.pipeline.meters."),
    QUEUE_BYTES("Debezium: size of a change in bytes", true, "io.debezium.util.ApproximateStructSizeCalculator"),
    SOURCE_BLOCK(
            "source block of a change",
            true,
            "io.debezium.connector.AbstractSourceInfo",
            "io.debezium.connector.postgresql.SourceInfo",
            "io.debezium.connector.postgresql.PostgresSourceInfoStructMaker"),
    OFFSETS(
            "Debezium: offset of a change",
            true,
            "io.debezium.connector.postgresql.PostgresOffsetContext",
            "io.debezium.embedded.async.AsyncEmbeddedEngine.commitOffset",
            "org.apache.kafka.connect.storage.OffsetStorage"),
    TRANSFORMS("Debezium: transforms (EventRouter)", true, "io.debezium.transforms."),
    CONVERTERS(
            "Debezium: conversion to JSON", true, "org.apache.kafka.connect.json.", "io.debezium.embedded.Converter"),
    DRIVER("PostgreSQL driver", false, "org.postgresql."),
    DECODING(
            "Debezium: decoding of pgoutput",
            false,
            "io.debezium.connector.postgresql.connection.",
            "io.debezium.relational.TableId"),
    VALUES(
            "Debezium: row to Struct",
            false,
            "io.debezium.relational.",
            "io.debezium.data.",
            "io.debezium.jdbc.",
            "io.debezium.connector.postgresql.PostgresValueConverter",
            "io.debezium.connector.postgresql.PostgresChangeRecordEmitter"),
    QUEUE("Debezium: queue", false, "io.debezium.connector.base."),
    STORES("router: stores", true, "org.rocksdb.", "org.apache.kafka.streams.state."),
    DECIDING("router: decode, decide, compose, redact", false, "io.tailrace.router.", "io.tailrace.contract.header."),
    STREAMS("Kafka Streams", false, "org.apache.kafka.streams."),
    MAPPING("Tailrace: change to raw record", false, "io.tailrace.engine.mapping.", "io.tailrace.contract."),
    PRODUCER("Kafka clients", false, "org.apache.kafka.clients.", "org.apache.kafka.common."),
    PUBLISHING("Tailrace: batch, position, transaction", false, "io.tailrace.engine.", "io.tailrace.broker."),
    HARNESS("the harness", false, "io.tailrace.benchmarks."),
    DEBEZIUM("Debezium: dispatching and the rest", false, "io.debezium."),
    OTHER("other", false);

    private final String text;
    private final boolean includesCallees;

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<String> prefixes;

    ProfileCategory(String text, boolean includesCallees, String... prefixes) {
        this.text = text;
        this.includesCallees = includesCallees;
        this.prefixes = List.of(prefixes);
    }

    String text() {
        return text;
    }

    /**
     * Classifies a stack sample.
     *
     * @param frames {@code class.method} names, innermost first
     */
    static ProfileCategory of(List<String> frames) {
        for (ProfileCategory category : values()) {
            if (category.includesCallees && frames.stream().anyMatch(category::matches)) {
                return category;
            }
        }
        return frames.stream()
                .flatMap(frame -> Arrays.stream(values())
                        .filter(category -> category.matches(frame))
                        .limit(1))
                .findFirst()
                .orElse(OTHER);
    }

    private boolean matches(String frame) {
        return prefixes.stream().anyMatch(frame::startsWith);
    }
}
