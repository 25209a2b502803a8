package io.tailrace.operations.subscription;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.TimeWindow;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Makes a subscription handle completed events of one source again. It reads the raw topic, sets the events' inbox rows
 * to pending, and then sends the events to the redelivery topic. After a crash between the last two steps, a repeated
 * call or upkeep sends them. Thread-safe.
 *
 * <p>Resetting consumer offsets instead would require stopped executors and overflow the lanes. A round number
 * identifies the rerun, because a relative time window moves between calls. Events without an inbox row are skipped, to
 * respect {@code from: latest}.
 */
public final class SubscriptionRerun {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    /** A margin for the seek: record timestamps use the engine's clock, but the window uses the database's. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    /** The outcome of a rerun for one event. */
    public enum Outcome {
        /** Sent to be handled again; in a dry run, it would be. */
        RERUN,
        /** Reopened earlier in this round and still pending; sent again, and handled once. */
        UNDER_WAY,
        /** Handled again in this round or a later one. */
        ALREADY_RERUN,
        /** Waiting, dead or discarded; left unchanged. */
        NOT_COMPLETED,
        /** Never handled by the subscription, or its inbox row has expired. */
        NOT_IN_INBOX,
        /** The raw topic lacks the event or its payload. */
        NOT_RETAINED
    }

    private record Event(InboxRow row, StoredEvent content) {}

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;

    /** @throws OperationFailedException if the subscription is not configured */
    public SubscriptionRerun(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = config.subscriptions().stream()
                .filter(each -> each.name().equals(subscription))
                .findFirst()
                .orElseThrow(
                        () -> new OperationFailedException("there is no subscription '%s'; the configuration has %s"
                                .formatted(subscription, config.subscriptionNames())));
    }

    /**
     * Sends the events and returns without waiting for their handlers.
     *
     * @param window of commit times
     * @param round 1 or more; an event is handled again at most once in a round
     * @param dryRun whether to count only
     * @return the number of events for each outcome that occurred
     * @throws OperationFailedException if the database fails or the raw topic cannot be read; repeat the call
     */
    public Map<Outcome, Long> run(TimeWindow window, int round, boolean dryRun) {
        if (round < 1) {
            throw new IllegalArgumentException("round must be 1 or more, is " + round);
        }

        return new OperatorDatabase(config.source()).call("rerunning events", connection -> {
            RerunRows rows = new RerunRows(connection, config, subscription.name(), round);
            Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
            try (KafkaConsumer<byte[], byte[]> consumer =
                            KafkaClients.consumer(ClientSettings.consumer(config.kafka()));
                    RedeliveryWriter writer = dryRun ? null : new RedeliveryWriter(config, subscription.name())) {
                List<TopicPartition> partitions = partitions(consumer);
                Map<TopicPartition, Long> startOffsets = consumer.beginningOffsets(partitions);
                long expired = rows.countExpired(
                        partitions.stream()
                                .map(each -> startOffsets.getOrDefault(each, 0L))
                                .toList(),
                        window);
                if (expired > 0) {
                    counts.put(Outcome.NOT_RETAINED, expired);
                }
                Map<TopicPartition, Long> ends = seek(consumer, partitions, window.since());
                while (!ends.isEmpty()) {
                    rerunBatch(select(poll(consumer, ends), window, counts), rows, writer, counts);
                }
            }
            return counts;
        });
    }

    private List<TopicPartition> partitions(KafkaConsumer<byte[], byte[]> consumer) {
        String topic = config.topicNames().rawEvents();
        int count = consumer.partitionsFor(topic).size();
        if (count == 0) {
            throw new OperationFailedException(
                    "topic " + topic + " does not exist: check namespace and kafka in the configuration");
        }
        return IntStream.range(0, count)
                .mapToObj(n -> new TopicPartition(topic, n))
                .toList();
    }

    /**
     * Seeks to the start of the window and returns the end offsets. Reading must continue to the end, because a
     * recovery appends old events.
     */
    private static Map<TopicPartition, Long> seek(
            KafkaConsumer<byte[], byte[]> consumer, List<TopicPartition> partitions, Instant since) {
        long from = since.isAfter(Instant.EPOCH.plus(CLOCK_SKEW))
                ? since.minus(CLOCK_SKEW).toEpochMilli()
                : 0;
        Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(partitions));
        Map<TopicPartition, OffsetAndTimestamp> starts =
                consumer.offsetsForTimes(partitions.stream().collect(Collectors.toMap(each -> each, each -> from)));
        consumer.assign(partitions);
        ends.forEach((partition, end) -> {
            OffsetAndTimestamp start = starts.get(partition);
            consumer.seek(partition, start == null ? end : start.offset());
        });
        return ends;
    }

    /** Reads the next records, and removes finished partitions from {@code ends}. */
    private List<ConsumerRecord<byte[], byte[]>> poll(
            KafkaConsumer<byte[], byte[]> consumer, Map<TopicPartition, Long> ends) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
        while (records.isEmpty() && !ends.isEmpty()) {
            if (System.nanoTime() - deadline > 0) {
                throw new OperationFailedException("Kafka returned no records of " + ends.keySet()
                        + " in time: check the brokers and repeat the command");
            }
            var polled = consumer.poll(POLL_TIMEOUT);
            Map.copyOf(ends).forEach((partition, end) -> {
                polled.records(partition).stream()
                        .filter(record -> record.offset() < end)
                        .forEach(records::add);
                if (consumer.position(partition) >= end) {
                    consumer.pause(List.of(partition));
                    ends.remove(partition);
                }
            });
        }
        return records;
    }

    private List<Event> select(
            List<ConsumerRecord<byte[], byte[]>> records, TimeWindow window, Map<Outcome, Long> counts) {
        Map<UUID, Event> events = new LinkedHashMap<>();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            if (!window.contains(Instant.ofEpochMilli(CommitTime.of(headers).orElse(record.timestamp())))
                    || !isSubscribed(headers)) {
                continue;
            }
            if (headers.text(HeaderName.PAYLOAD).filter("omitted"::equals).isPresent()) {
                counts.merge(Outcome.NOT_RETAINED, 1L, Long::sum);
            } else {
                // If events share an id, the inbox lets only the first run.
                parseEvent(record, headers)
                        .ifPresent(event -> events.putIfAbsent(event.row().id(), event));
            }
        }
        return List.copyOf(events.values());
    }

    private boolean isSubscribed(Headers headers) {
        return headers.kind().filter(RecordKind.EVENT::equals).isPresent()
                && headers.text(HeaderName.CE_SOURCE)
                        .filter(config.ceSource()::equals)
                        .isPresent()
                && headers.text(HeaderName.CE_TYPE)
                        .flatMap(name -> RowName.event(name).name())
                        .filter(name -> subscription.takes(
                                name,
                                name.version(headers.intValue(HeaderName.CE_EVENTVERSION))
                                        .orElse(1)))
                        .isPresent();
    }

    /** Empty for a malformed record, which no handler has seen. */
    private static Optional<Event> parseEvent(ConsumerRecord<byte[], byte[]> record, Headers headers) {
        String key = headers.text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (key != null && key.indexOf(0) >= 0) {
            return Optional.empty();
        }
        try {
            InboxRow row = new InboxRow(
                    UUID.fromString(headers.text(HeaderName.CE_ID).orElse("")),
                    headers.text(HeaderName.CE_TYPE).orElse(""),
                    key,
                    record.partition(),
                    record.offset(),
                    new Place(headers.intValue(HeaderName.SEQ).orElse(-1), record.offset()),
                    0,
                    false);
            return StoredEvent.of(record).map(content -> new Event(row, content));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** @param writer null in a dry run */
    private static void rerunBatch(
            List<Event> events, RerunRows rows, @Nullable RedeliveryWriter writer, Map<Outcome, Long> counts)
            throws SQLException {
        if (events.isEmpty()) {
            return;
        }
        List<InboxRow> wanted = events.stream().map(Event::row).toList();
        Map<UUID, RerunRows.State> states = writer == null ? rows.read(wanted) : rows.reopen(wanted);
        for (Event event : events) {
            RerunRows.State state = states.getOrDefault(event.row().id(), new RerunRows.State(Outcome.NOT_IN_INBOX, 0));
            counts.merge(state.outcome(), 1L, Long::sum);
            if (writer != null && (state.outcome() == Outcome.RERUN || state.outcome() == Outcome.UNDER_WAY)) {
                writer.add(event.row().withRevision(state.revision()), Optional.of(event.content()));
            }
        }
        if (writer != null) {
            writer.flush();
        }
    }
}
