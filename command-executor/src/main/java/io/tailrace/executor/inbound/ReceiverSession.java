package io.tailrace.executor.inbound;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.executor.inbound.InboundStatus.Outcome;
import io.tailrace.executor.inbound.InboundTable.Position;
import io.tailrace.executor.inbound.KafkaWatch.View;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaErrors;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Receives for as long as one database session holds the lock. Not thread-safe.
 *
 * <p>Between two steps, the consumer stands at the stored position in each assigned partition. A step that cannot store
 * all that it has polled therefore unassigns the partition, which makes the next assignment seek.
 *
 * <p>A poll and a transaction serve all partitions. When one fails, only the partition that has caused it is held.
 */
final class ReceiverSession implements AutoCloseable {

    /** How soon a seek takes effect on an idle topic. The queries also keep the session from expiring. */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    private static final Duration IDLE_PAUSE = Duration.ofMillis(200);

    /** A slow registry must not let the session expire before anything is stored. */
    private static final Duration DECODE_LIMIT = Duration.ofSeconds(5);

    /** The limit of a fetch does not bound a batch, because a small compressed or encoded record can give megabytes. */
    private static final int MAX_BATCH_BYTES = 16 << 20;

    private final TailraceConfig config;
    private final Connection connection;
    private final Map<String, String> inboundOfTopic;
    private final Map<String, InboundDecoder> decoders;
    private final InboundStatus status;
    private final InboundTable table;
    private final BatchWriter writer;
    private final InboundConsumer consumer;
    private final KafkaWatch watch;
    private final TopicGates gates;
    private final FirstPositions beginnings;

    /** The rows of the table, as this session last read or wrote them. */
    private final Map<TopicPartition, Position> positions = new HashMap<>();

    private Deadline nextRefresh = Deadline.after(Duration.ZERO);

    /** What one poll has given. */
    private static final class Batch {
        final List<Position> advanced = new ArrayList<>();
        final List<Arrival> arrivals = new ArrayList<>();
        final List<TopicPartition> unfinished = new ArrayList<>();
        final Deadline limit = Deadline.after(DECODE_LIMIT);
        private long bytes;

        void add(Arrival arrival) {
            Bytes payload = arrival.row().payload();
            bytes += payload == null ? 0 : payload.length();
            arrivals.add(arrival);
        }

        /** Returns what the batch has of one partition. */
        Batch partAt(Position next) {
            Batch part = new Batch();
            part.advanced.add(next);
            arrivals.stream()
                    .filter(arrival -> arrival.topic().equals(next.topic())
                            && arrival.row().mark().partition() == next.partition())
                    .forEach(part::add);
            return part;
        }

        boolean isFull() {
            return bytes >= MAX_BATCH_BYTES || limit.isExpired();
        }
    }

    /** @param decoders by topic */
    ReceiverSession(
            TailraceConfig config,
            Connection connection,
            Map<String, String> inboundOfTopic,
            Map<String, InboundDecoder> decoders,
            InboundStatus status,
            Instant startedAt)
            throws SQLException {
        this.config = config;
        this.connection = connection;
        this.inboundOfTopic = inboundOfTopic;
        this.decoders = decoders;
        this.status = status;
        this.table = new InboundTable(connection, config.source().tables());
        // Fails without the right to read the table, before a Kafka client is made.
        table.load(List.of());
        this.writer = new BatchWriter(connection, table, config);
        this.consumer = new InboundConsumer(config.kafka());
        this.watch = new KafkaWatch(config, decoders.keySet());
        this.beginnings = new FirstPositions(
                new InboundStartTable(connection, config.source().tables()), startedAt);
        this.gates = new TopicGates(config, inboundOfTopic, table, beginnings, watch, status);
        watch.start();
    }

    /**
     * Receives one poll, and returns the pause before the next.
     *
     * @throws SQLException if the session cannot go on
     */
    Duration step() throws SQLException {
        if (nextRefresh.isExpired()) {
            refresh();
        }
        if (consumer.assigned().isEmpty()) {
            return IDLE_PAUSE;
        }
        try {
            receive();
        } catch (OffsetOutOfRangeException outOfRange) {
            unassign(consumer.assigned());
            gates.refuseOutOfRange(
                    outOfRange.partitions().stream().map(this::position).toList());
        } catch (InterruptException stopping) {
            throw stopping;
        } catch (KafkaException e) {
            Set<String> topics = e instanceof TopicAuthorizationException denied
                            && !denied.unauthorizedTopics().isEmpty()
                    ? denied.unauthorizedTopics()
                    : decoders.keySet();
            holdTopics(topics, KafkaErrors.describe(e, config.kafka(), "Read"));
        }
        return Duration.ZERO;
    }

    private void refresh() throws SQLException {
        Map<TopicPartition, Position> known = Map.copyOf(positions);
        List<Position> stored = table.load(decoders.keySet());
        positions.clear();
        stored.forEach(position -> positions.put(TopicGates.partitionOf(position), position));
        if (known.values().stream().anyMatch(this::wasMoved)) {
            consumer.close();
            gates.reset();
        }
        Optional<View> view = watch.latest();
        if (view.isPresent()) {
            Map<TopicPartition, Position> open = new HashMap<>();
            gates.open(stored, view.get()).forEach(position -> open.put(TopicGates.partitionOf(position), position));
            // The gates may have read the table again, after a seek.
            positions.putAll(open);
            if (stored.stream().anyMatch(this::wasMoved)) {
                consumer.close();
            }
            consumer.assign(open);
            nextRefresh = Deadline.after(REFRESH_INTERVAL);
        }
    }

    private boolean wasMoved(Position earlier) {
        Position now = positions.get(TopicGates.partitionOf(earlier));
        return now == null
                || now.turn() != earlier.turn()
                || now.nextOffset() != earlier.nextOffset()
                || !now.topicId().equals(earlier.topicId());
    }

    private void receive() throws SQLException {
        ConsumerRecords<byte[], byte[]> polled;
        try {
            polled = consumer.poll();
        } catch (OffsetOutOfRangeException
                | AuthenticationException
                | AuthorizationException
                | InterruptException known) {
            throw known;
        } catch (RuntimeException e) {
            // Not only KafkaException: a broker's answer that the client does not expect is an IllegalStateException.
            holdUnreadable(consumer.findCulprit(e).orElseThrow(() -> e), e);
            return;
        }
        Batch batch = new Batch();
        for (TopicPartition partition : consumer.assigned()) {
            Position stored = position(partition);
            Position next = decode(polled.records(partition), partition, batch)
                    .orElseGet(() -> consumer.positionAfter(polled, partition, stored));
            if (next.nextOffset() != stored.nextOffset()) {
                batch.advanced.add(next);
            }
        }
        if (!batch.advanced.isEmpty()) {
            store(batch);
        }
        if (!batch.unfinished.isEmpty()) {
            unassign(batch.unfinished);
        }
    }

    /** If the database refuses the batch, stores each partition by itself, and holds those that it refuses again. */
    private void store(Batch batch) throws SQLException {
        List<TopicPartition> partitions =
                batch.advanced.stream().map(TopicGates::partitionOf).toList();
        try {
            Optional<Identities.Result> inserted = writer.write(batch.advanced, batch.arrivals);
            if (inserted.isEmpty()) {
                unassign(consumer.assigned());
                return;
            }
            batch.advanced.forEach(position -> positions.put(TopicGates.partitionOf(position), position));
            count(batch, inserted.get());
        } catch (SQLException e) {
            if (connection.isClosed()) {
                throw e;
            }
            if (partitions.size() > 1 && !concernsAllRows(e)) {
                for (Position next : batch.advanced) {
                    store(batch.partAt(next));
                }
                return;
            }
            gates.hold(partitions, Receiver.explain(e), Duration.ZERO);
            unassign(partitions);
        }
    }

    /** The classes of a full disk, a lock and a timeout. Each further try could take another timeout. */
    private static boolean concernsAllRows(SQLException error) {
        return Objects.requireNonNullElse(error.getSQLState(), "").matches("(53|55|57)...");
    }

    /** The other partitions keep what they have fetched, so that many failing ones cannot starve them. */
    private void holdUnreadable(TopicPartition culprit, RuntimeException failure) {
        String reason = "partition %d cannot be read at offset %d. %s. %s"
                .formatted(
                        culprit.partition(),
                        position(culprit).nextOffset(),
                        KafkaErrors.describe(failure, config.kafka(), "Read"),
                        remedyForUnreadable(failure, inboundOfTopic.get(culprit.topic()), culprit.topic()));
        gates.hold(List.of(culprit), reason, Duration.ZERO);
        unassign(consumer.assigned().stream()
                .filter(partition -> partition.equals(culprit)
                        || !consumer.standsAt(partition, position(partition).nextOffset()))
                .toList());
    }

    /** Kafka's client reports a compression library that cannot load in the same way as damaged records. */
    static String remedyForUnreadable(RuntimeException failure, @Nullable String inbound, String topic) {
        return FailureKinds.hasCause(failure, LinkageError.class)
                ? "A library cannot load, and the records are not at fault. Compression libraries unpack into"
                        + " java.io.tmpdir, so make that directory writable and executable, and restart the executor"
                : ("If its records are damaged, restore them on the broker. Or give them up with a seek, which moves"
                                + " all partitions of the topic: tailrace subscriptions seek %s --topic %s --to <time> --dry-run")
                        .formatted(inbound, topic);
    }

    /** Adds the records' rows to the batch. Returns the position at which it had to stop; empty if it took all. */
    private Optional<Position> decode(
            List<ConsumerRecord<byte[], byte[]>> records, TopicPartition partition, Batch batch) throws SQLException {
        Position stored = position(partition);
        InboundDecoder decoder = Objects.requireNonNull(decoders.get(partition.topic()));
        Set<UUID> answers = writer.answersAmong(records, decoder, stored.topicId());
        int done = 0;
        try {
            for (; done < records.size() && !batch.isFull(); done++) {
                ConsumerRecord<byte[], byte[]> record = records.get(done);
                status.watch.begin(() -> "topic=%s partition=%d offset=%d"
                        .formatted(record.topic(), record.partition(), record.offset()));
                Arrival arrival = decoder.decode(record, stored.topicId(), answers);
                batch.add(
                        beginnings.isHistory(record)
                                ? arrival.withRow(arrival.row().asHistory().fitted())
                                : arrival);
            }
        } catch (RegistryUnavailableException e) {
            gates.hold(
                    List.of(partition),
                    "an encoded record needs its schema: " + e.getMessage(),
                    DECODE_LIMIT.minus(batch.limit.remaining()));
        } finally {
            status.watch.end();
        }
        if (done == records.size()) {
            return Optional.empty();
        }
        batch.unfinished.add(partition);
        return Optional.of(done == 0 ? stored : InboundConsumer.after(records.get(done - 1), stored));
    }

    private void count(Batch batch, Identities.Result stored) {
        Map<String, Integer> repeats = new HashMap<>();
        batch.arrivals.forEach(arrival -> repeats.merge(arrival.topic(), 1, Integer::sum));
        for (ReceivedRow row : stored.rows()) {
            repeats.merge(row.mark().topic(), -1, Integer::sum);
            status.count(row.mark().topic(), row.isUnreadable() ? Outcome.UNREADABLE : Outcome.STORED, 1);
        }
        for (InboundRecords.Decision decision : stored.outcomes()) {
            if (decision.outcome() == InboundOutcome.OWN) {
                repeats.merge(decision.topic(), -1, Integer::sum);
                status.count(decision.topic(), Outcome.IGNORED, 1);
            }
        }
        repeats.forEach((topic, count) -> status.count(topic, Outcome.REPEATED, count));
    }

    private void holdTopics(Set<String> topics, String reason) {
        gates.hold(
                consumer.assigned().stream()
                        .filter(partition -> topics.contains(partition.topic()))
                        .toList(),
                reason,
                Duration.ZERO);
        unassign(consumer.assigned());
    }

    /** The next step assigns those again that may be read. */
    private void unassign(Collection<TopicPartition> partitions) {
        Map<TopicPartition, Position> rest = new HashMap<>(positions);
        rest.keySet().retainAll(consumer.assigned());
        partitions.forEach(rest::remove);
        consumer.assign(rest);
        nextRefresh = Deadline.after(Duration.ZERO);
    }

    private Position position(TopicPartition partition) {
        return Objects.requireNonNull(positions.get(partition));
    }

    @Override
    public void close() {
        try (watch) {
            consumer.close();
        }
    }
}
