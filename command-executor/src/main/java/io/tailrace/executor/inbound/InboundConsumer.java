package io.tailrace.executor.inbound;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.executor.inbound.InboundTable.Position;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads committed records from stored positions, without a consumer group. A partition that waits is taken out of the
 * assignment, because a missing topic or right makes polls fail even while it is paused. Not thread-safe.
 */
final class InboundConsumer implements AutoCloseable {

    /** A poll is one transaction of the database. */
    private static final int MAX_POLL_RECORDS = 1000;

    private static final int MAX_FETCH_BYTES = 4 << 20;

    /** A poll returns with its first record, so this adds no delay. */
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(250);

    /** kafka-clients 3.9 lacks it. */
    private static final Optional<Method> NEXT_OFFSETS = Arrays.stream(ConsumerRecords.class.getMethods())
            .filter(method -> method.getName().equals("nextOffsets"))
            .findFirst();

    private final KafkaConfig kafka;
    private @Nullable KafkaConsumer<byte[], byte[]> client;
    private Set<TopicPartition> assigned = Set.of();

    InboundConsumer(KafkaConfig kafka) {
        this.kafka = kafka;
    }

    Set<TopicPartition> assigned() {
        return assigned;
    }

    /** Reads exactly these partitions from now on. Those that were not being read begin at their positions. */
    void assign(Map<TopicPartition, Position> positions) {
        if (positions.keySet().equals(assigned)) {
            return;
        }
        if (client == null) {
            client = open();
        }
        KafkaConsumer<byte[], byte[]> consumer = client;
        consumer.assign(positions.keySet());
        positions.forEach((partition, position) -> {
            if (!assigned.contains(partition)) {
                // With the epoch, Kafka reports a log that was truncated and has grown past the offset again.
                consumer.seek(
                        partition,
                        new OffsetAndMetadata(position.nextOffset(), Optional.ofNullable(position.leaderEpoch()), ""));
            }
        });
        assigned = Set.copyOf(positions.keySet());
    }

    private KafkaConsumer<byte[], byte[]> open() {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.remove(ConsumerConfig.GROUP_ID_CONFIG);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MAX_POLL_RECORDS);
        settings.putIfAbsent(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, MAX_FETCH_BYTES);
        return KafkaClients.consumer(settings);
    }

    ConsumerRecords<byte[], byte[]> poll() {
        return Objects.requireNonNull(client).poll(POLL_TIMEOUT);
    }

    /**
     * Returns the partition that has made a poll fail; empty if the failure is not that of one partition. The search may
     * unassign partitions and drop records, so ask {@link #standsAt} before reading on.
     *
     * <p>Kafka's client names the partition only in the message, and not in each. But it keeps bytes that it cannot parse,
     * and fails on them in every poll until their partition is unassigned.
     */
    Optional<TopicPartition> findCulprit(RuntimeException failure) {
        Optional<TopicPartition> named = assigned.stream()
                .filter(partition -> isNamed(partition, String.valueOf(failure.getMessage())))
                .findFirst();
        if (named.isPresent()) {
            return named;
        }
        Optional<String> lasting = errorOfPoll();
        while (lasting.isPresent()) {
            TopicPartition suspect = assigned.iterator().next();
            Set<TopicPartition> rest = new HashSet<>(assigned);
            rest.remove(suspect);
            Objects.requireNonNull(client).assign(rest);
            assigned = Set.copyOf(rest);
            if (rest.isEmpty() || !errorOfPoll().equals(lasting)) {
                return Optional.of(suspect);
            }
        }
        return Optional.empty();
    }

    private static boolean isNamed(TopicPartition partition, String message) {
        return Pattern.compile("(?<![\\w.-])" + Pattern.quote(partition.toString()) + "(?!\\.?[\\w-])")
                .matcher(message)
                .find();
    }

    private Optional<String> errorOfPoll() {
        try {
            Objects.requireNonNull(client).poll(Duration.ZERO);
            return Optional.empty();
        } catch (InterruptException stopping) {
            throw stopping;
        } catch (RuntimeException e) {
            return Optional.of(e.toString());
        }
    }

    /** Whether an assigned partition is known to go on exactly at this offset. */
    boolean standsAt(TopicPartition partition, long offset) {
        try {
            return Objects.requireNonNull(client).position(partition, Duration.ZERO) == offset;
        } catch (InterruptException stopping) {
            throw stopping;
        } catch (KafkaException unknown) {
            return false;
        }
    }

    /** Returns the position after all of a poll. It also passes markers and aborted records, which no poll returns. */
    Position positionAfter(ConsumerRecords<byte[], byte[]> polled, TopicPartition partition, Position stored) {
        List<ConsumerRecord<byte[], byte[]>> records = polled.records(partition);
        Position afterRecords = records.isEmpty() ? stored : after(records.getLast(), stored);
        long offset;
        try {
            offset = Objects.requireNonNull(client).position(partition, Duration.ZERO);
        } catch (TimeoutException leaderIsChanging) {
            return afterRecords;
        }
        return offset == afterRecords.nextOffset()
                ? afterRecords
                : stored.advancedTo(offset, epochBefore(offset, polled, partition));
    }

    static Position after(ConsumerRecord<?, ?> record, Position stored) {
        return stored.advancedTo(record.offset() + 1, record.leaderEpoch().orElse(null));
    }

    /** The last record's epoch will not do: a marker may be from a later one, and would then look like a truncation. */
    private static @Nullable Integer epochBefore(long offset, ConsumerRecords<?, ?> polled, TopicPartition partition) {
        try {
            return NEXT_OFFSETS.isPresent()
                            && NEXT_OFFSETS.get().invoke(polled) instanceof Map<?, ?> offsets
                            && offsets.get(partition) instanceof OffsetAndMetadata next
                            && next.offset() == offset
                    ? next.leaderEpoch().orElse(null)
                    : null;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("ConsumerRecords.nextOffsets cannot be called", e);
        }
    }

    /** Forgets all that the client knows. A later {@link #assign} opens another. */
    @Override
    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    public void close() {
        KafkaConsumer<byte[], byte[]> consumer = client;
        client = null;
        assigned = Set.of();
        if (consumer != null) {
            consumer.close(Duration.ZERO);
        }
    }
}
