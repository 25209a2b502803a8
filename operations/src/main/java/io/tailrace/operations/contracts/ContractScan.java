package io.tailrace.operations.contracts;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.OperationFailedException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Passes the committed events of the raw topic to a {@link ContractTrial}, up to the topic's present end. Single use. */
public final class ContractScan {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);
    private static final int FETCH_BYTES = 8 << 20;

    /** A margin for the seek: record timestamps use the engine's clock, but the window uses the database's. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    private final TailraceConfig config;
    private final Set<String> sources;
    private final Consumer<String> progress;
    private Deadline nextProgress = Deadline.after(PROGRESS_INTERVAL);
    private long records;

    /** @param sources the {@code ce_source} values to take; empty for all */
    public ContractScan(TailraceConfig config, Set<String> sources, Consumer<String> progress) {
        this.config = config;
        this.sources = Set.copyOf(sources);
        this.progress = progress;
    }

    /** @throws OperationFailedException if the topic is missing */
    public ContractReport run(ContractTrial trial, Instant since) {
        String topic = config.topicNames().rawEvents();
        try (TopicScanner scanner =
                new TopicScanner(config.kafka(), Map.of(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES))) {
            List<TopicPartition> partitions = scanner.partitionsIfAny(topic);
            if (partitions.isEmpty()) {
                throw new OperationFailedException(
                        "topic " + topic + " does not exist: check namespace and kafka in the configuration");
            }
            long seekTime = since.isAfter(Instant.EPOCH.plus(CLOCK_SKEW))
                    ? since.minus(CLOCK_SKEW).toEpochMilli()
                    : 0;
            Map<TopicPartition, Long> ends = scanner.endOffsets(partitions);
            Map<TopicPartition, Long> from = new HashMap<>(ends);
            scanner.offsetsSince(partitions, seekTime).forEach((each, offset) -> from.merge(each, offset, Math::min));
            // Transaction markers have offsets too, so this is an upper bound.
            long total = sum(ends) - sum(from);
            ScanResult result = scanner.scanBatches(from, ends, ScanLimit.idle(READ_TIMEOUT), batch -> {
                batch.forEach(record -> add(record, since, trial));
                records += batch.size();
                if (nextProgress.isExpired()) {
                    progress.accept("read %,d of at most %,d records".formatted(records, total));
                    nextProgress = Deadline.after(PROGRESS_INTERVAL);
                }
            });
            return trial.report(result.isComplete());
        }
    }

    private void add(ConsumerRecord<byte[], byte[]> record, Instant since, ContractTrial trial) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        Instant time = Instant.ofEpochMilli(CommitTime.of(headers).orElse(record.timestamp()));
        if (!time.isBefore(since)
                && (sources.isEmpty()
                        || sources.contains(headers.text(HeaderName.CE_SOURCE).orElse("")))) {
            trial.add(headers, record.value() == null ? null : Bytes.of(record.value()), time);
        }
    }

    private static long sum(Map<TopicPartition, Long> offsets) {
        return offsets.values().stream().mapToLong(Long::longValue).sum();
    }
}
