package io.tailrace.engine.recovery;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.position.WalPosition.ResourceIds;
import io.tailrace.engine.source.TableTopicComparison;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.TopicScanner;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Scans the raw topics during a recovery to find which rows of a source were already published. It reads up to the end
 * offsets at the start of the scan, waits for open transactions and keeps no records in memory. The engine's producer
 * must be fenced first. Single use.
 */
final class RawTopicScanner {

    /** Exceeds the transaction timeout of the raw topics' producers. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(90);

    private static final int PROGRESS_INTERVAL_RECORDS = 500_000;
    private static final int MAX_EPOCH = 99_999;

    private final TailraceConfig config;
    private final String ceSource;
    private final @Nullable TableTopicComparison comparison;
    private final Consumer<String> progress;
    private final Map<TopicPartition, Long> firstTimestamps = new HashMap<>();
    private final Map<RecordKind, Long> counts = new EnumMap<>(RecordKind.class);
    private long recordsRead;
    private int highestEpoch = WalPosition.FIRST_EPOCH;
    private int lowestEventEpoch = Integer.MAX_VALUE;
    private long firstEventMs = Long.MAX_VALUE;

    /** @param comparison receives every record; null if only the epoch is needed */
    RawTopicScanner(TailraceConfig config, @Nullable TableTopicComparison comparison, Consumer<String> progress) {
        this.config = config;
        this.ceSource = config.ceSource();
        this.comparison = comparison;
        this.progress = progress;
    }

    /** Scans the raw topics, skipping a missing one. */
    RawTopicScanner scan(ResourceIds topics) throws SQLException {
        progress.accept("reading the raw topics to their end");
        if (!topics.rawEvents().isEmpty()) {
            scan(config.topicNames().rawEvents());
        }
        if (!topics.rawCommands().isEmpty()) {
            scan(config.topicNames().rawCommands());
        }
        if (comparison != null) {
            comparison.flush();
        }
        progress.accept("the raw topics hold %,d records of outbox rows and %,d of command rows"
                .formatted(count(RecordKind.EVENT), count(RecordKind.COMMAND)));
        return this;
    }

    long count(RecordKind kind) {
        return counts.getOrDefault(kind, 0L);
    }

    int highestEpoch() {
        return highestEpoch;
    }

    /** Empty if the source has no event in the raw topic. */
    Optional<Integer> lowestEventEpoch() {
        return Optional.of(lowestEventEpoch).filter(_ -> count(RecordKind.EVENT) > 0);
    }

    /** When the source's oldest retained event was published. */
    Optional<Instant> firstEventTime() {
        return Optional.of(firstEventMs)
                .filter(_ -> count(RecordKind.EVENT) > 0)
                .map(Instant::ofEpochMilli);
    }

    /**
     * Returns the time from which the raw events topic is complete; empty if no record was ever deleted.
     *
     * @param now the time assumed for a partition that has no records left
     */
    Optional<Instant> completeSince(Instant now) {
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            List<TopicPartition> partitions =
                    scanner.partitionsIfAny(config.topicNames().rawEvents());
            return scanner.beginningOffsets(partitions).entrySet().stream()
                    .filter(startOffset -> startOffset.getValue() > 0)
                    .map(startOffset -> firstTimestamps.getOrDefault(startOffset.getKey(), now.toEpochMilli()))
                    .max(Long::compare)
                    .map(Instant::ofEpochMilli);
        }
    }

    private void scan(String topic) throws SQLException {
        try {
            new CompactedTopicReader(config.kafka(), topic).scan(_ -> true, READ_TIMEOUT, this::process);
        } catch (IllegalStateException e) {
            if (e.getCause() instanceof SQLException sqlError) {
                throw sqlError;
            }
            throw e;
        }
    }

    private void process(ConsumerRecord<byte[], byte[]> record) {
        if (++recordsRead % PROGRESS_INTERVAL_RECORDS == 0) {
            progress.accept("read %,d records".formatted(recordsRead));
        }
        firstTimestamps.putIfAbsent(new TopicPartition(record.topic(), record.partition()), record.timestamp());
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        if (!ceSource.equals(headers.text(HeaderName.CE_SOURCE).orElse(""))) {
            return; // Belongs to another database of this namespace.
        }
        int epoch = headers.intValue(HeaderName.SEQ).orElse(0);
        if (epoch <= MAX_EPOCH) {
            highestEpoch = Math.max(highestEpoch, epoch);
        }
        if (headers.kind().isEmpty() || headers.text(HeaderName.SUBSCRIPTION).isPresent()) {
            return;
        }
        try {
            TableTopicComparison.PublishedRecord published = new TableTopicComparison.PublishedRecord(
                    headers.kind().get(),
                    UUID.fromString(headers.text(HeaderName.CE_ID).orElse("")),
                    headers.longValue(HeaderName.XID).orElse(0),
                    headers.text(HeaderName.CE_TIME)
                            .map(time -> Instant.parse(time).toEpochMilli())
                            .orElse(record.timestamp()),
                    headers.longValue(HeaderName.NOT_BEFORE).orElse(0));
            counts.merge(published.kind(), 1L, Long::sum);
            if (published.kind() == RecordKind.EVENT) {
                lowestEventEpoch = Math.min(lowestEventEpoch, epoch);
                firstEventMs = Math.min(firstEventMs, record.timestamp());
            }
            if (comparison != null) {
                comparison.add(published);
            }
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException _) {
            progress.accept("skipped a record that the engine did not write: %s-%d@%d"
                    .formatted(record.topic(), record.partition(), record.offset()));
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }
}
