package io.tailrace.executor.consumer;

import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.read.ScanLimit;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.EncodedHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.PayloadForm;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives records of encoded destinations their payloads as they were inserted, from the raw topic. A handler thus gets
 * the same bytes on every way, and an executor needs neither the registry nor a schema.
 *
 * <p>A destination has the order of the raw topic, so one consumer reads along, and seeks only over long gaps. It keeps
 * the payloads that it passes, because a later poll is likely to need them. {@code RawEventFetcher} seeks in each call,
 * which is too slow for every event of a topic. Consumer thread only.
 */
final class RawPayloads implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RawPayloads.class);

    /** The time and the bytes for one poll's records. The workers load the payloads that are left, one by one. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final long MAX_BYTES = 16 << 20;

    private static final long MAX_SPARE_BYTES = 4 << 20;

    /** The entry of a spare payload, with its id. */
    private static final int OVERHEAD_BYTES = 200;

    private static final int FETCH_BYTES = 256 << 10;

    /** Stands for a record's headers. */
    private static final int MIN_RECORD_BYTES = 256;

    /** The consumer and the spare payloads, which may be secret, are dropped after this time without use. */
    private static final Duration MAX_IDLE = Duration.ofMinutes(1);

    private static final Map<String, Object> SETTINGS = Map.of(
            // The records exist already. A fetch that waits at the end of the log would only delay the next one.
            ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
            1,
            ConsumerConfig.FETCH_MIN_BYTES_CONFIG,
            1,
            ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
            FETCH_BYTES,
            ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
            Math.toIntExact(TIMEOUT.toMillis()),
            ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG,
            Math.toIntExact(TIMEOUT.toMillis()));

    /** A record of an encoded destination, with its event's location in the raw topic. */
    record Encoded(ConsumerRecord<byte[], byte[]> record, int rawPartition, long rawOffset) {

        private Location location() {
            return new Location(rawPartition, rawOffset);
        }
    }

    private record Location(int partition, long offset) {}

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Payload(String id, byte[] json) {

        /** A recreated topic has another event at the same offset. */
        boolean belongsTo(Encoded encoded) {
            return id.equals(KafkaHeaders.text(encoded.record(), HeaderName.CE_ID));
        }
    }

    private final KafkaConfig kafka;
    private final String topic;
    private final Predicate<ConsumerRecord<byte[], byte[]>> isSubscribed;

    /** Oldest first. */
    private final Map<Location, Payload> spare = new LinkedHashMap<>();

    private long spareBytes;

    /** A moving average of the raw records. */
    private long recordBytes = MIN_RECORD_BYTES;

    private @Nullable TopicScanner scanner;
    private Deadline idleEnd = Deadline.after(MAX_IDLE);

    /**
     * Connects on first use.
     *
     * @param isSubscribed whether a raw record may be asked for later
     */
    RawPayloads(KafkaConfig kafka, String topic, Predicate<ConsumerRecord<byte[], byte[]>> isSubscribed) {
        this.kafka = kafka;
        this.topic = topic;
        this.isSubscribed = isSubscribed;
    }

    /**
     * Returns the records in their order, as a destination without encoding would have them. One whose payload was not
     * found is marked as omitted, so that its worker decides between waiting and a dead letter.
     */
    List<ConsumerRecord<byte[], byte[]>> restore(List<Encoded> records) {
        idleEnd = Deadline.after(MAX_IDLE);
        Search search = new Search();
        records.forEach(search::add);
        try {
            search.run();
        } catch (KafkaException e) {
            LOG.debug("Cannot read payloads from {}; the workers try again", topic, e);
            close();
        }
        return records.stream()
                .map(each -> withPayload(each.record(), search.payloadOf(each)))
                .toList();
    }

    void closeIfIdle() {
        if (scanner != null && idleEnd.isExpired()) {
            close();
        }
    }

    /** A later use connects again. */
    @Override
    public void close() {
        TopicScanner open = scanner;
        scanner = null;
        spare.clear();
        spareBytes = 0;
        if (open != null) {
            open.close();
        }
    }

    /** The search for the payloads of one poll. */
    private final class Search {

        private final Map<Location, Payload> found = new HashMap<>();
        private final Map<Integer, TreeSet<Long>> missing = new HashMap<>();
        private long bytes;

        void add(Encoded encoded) {
            Location location = encoded.location();
            Payload known = takeSpare(location);
            if (known != null && known.belongsTo(encoded)) {
                found.put(location, known);
            } else if (!found.containsKey(location)) {
                missing.computeIfAbsent(location.partition(), any -> new TreeSet<>())
                        .add(location.offset());
            }
        }

        /** Each round reads, in all partitions at once, up to the next long gap. */
        void run() {
            ScanLimit limit = ScanLimit.total(TIMEOUT);
            while (!missing.isEmpty() && bytes < MAX_BYTES) {
                // Reading this many offsets costs about as much as the fetch that a seek discards.
                long maxGap = Math.max(1, FETCH_BYTES / recordBytes);
                Map<TopicPartition, Long> from = new HashMap<>();
                Map<TopicPartition, Long> ends = new HashMap<>();
                missing.forEach((partition, offsets) -> {
                    from.put(new TopicPartition(topic, partition), offsets.first());
                    ends.put(new TopicPartition(topic, partition), endOfRun(offsets, maxGap));
                });
                if (scanner == null) {
                    scanner = new TopicScanner(kafka, SETTINGS);
                }
                if (!scanner.readOn(from, ends, maxGap, limit, any -> bytes >= MAX_BYTES, this::onRawRecord)
                        .timedOut()
                        .isEmpty()) {
                    return;
                }
                missing.forEach((partition, offsets) -> offsets.headSet(
                                ends.getOrDefault(new TopicPartition(topic, partition), 0L))
                        .clear());
                missing.values().removeIf(TreeSet::isEmpty);
            }
        }

        private void onRawRecord(ConsumerRecord<byte[], byte[]> raw) {
            long size = (long) MIN_RECORD_BYTES + Math.max(0, raw.serializedValueSize());
            recordBytes += (size - recordBytes) / 8;
            TreeSet<Long> offsets = missing.get(raw.partition());
            boolean isWanted = offsets != null && offsets.remove(raw.offset());
            if (raw.value() == null || !(isWanted || isSubscribed.test(raw))) {
                return;
            }
            String id = KafkaHeaders.text(raw, HeaderName.CE_ID);
            if (id == null || PayloadForm.OMITTED.text().equals(KafkaHeaders.text(raw, HeaderName.PAYLOAD))) {
                return;
            }
            Location location = new Location(raw.partition(), raw.offset());
            Payload payload = new Payload(id, raw.value());
            if (isWanted) {
                found.put(location, payload);
                bytes += raw.value().length;
            } else {
                addSpare(location, payload);
            }
        }

        byte @Nullable [] payloadOf(Encoded encoded) {
            Payload payload = found.get(encoded.location());
            return payload != null && payload.belongsTo(encoded) ? payload.json() : null;
        }
    }

    private static long endOfRun(NavigableSet<Long> offsets, long maxGap) {
        long last = offsets.first();
        for (long offset : offsets) {
            if (offset - last > maxGap) {
                break;
            }
            last = offset;
        }
        return last + 1;
    }

    private @Nullable Payload takeSpare(Location location) {
        Payload payload = spare.remove(location);
        if (payload != null) {
            spareBytes -= sizeOf(payload);
        }
        return payload;
    }

    private void addSpare(Location location, Payload payload) {
        Payload replaced = spare.put(location, payload);
        spareBytes += sizeOf(payload) - (replaced == null ? 0 : sizeOf(replaced));
        for (Iterator<Payload> oldest = spare.values().iterator(); spareBytes > MAX_SPARE_BYTES; oldest.remove()) {
            spareBytes -= sizeOf(oldest.next());
        }
    }

    private static long sizeOf(Payload payload) {
        return (long) OVERHEAD_BYTES + payload.json().length;
    }

    private static ConsumerRecord<byte[], byte[]> withPayload(
            ConsumerRecord<byte[], byte[]> encoded, byte @Nullable [] json) {
        Headers headers = EncodedHeaders.original(KafkaHeaders.fromKafka(encoded.headers()));
        return new ConsumerRecord<>(
                encoded.topic(),
                encoded.partition(),
                encoded.offset(),
                encoded.timestamp(),
                encoded.timestampType(),
                ConsumerRecord.NULL_SIZE,
                ConsumerRecord.NULL_SIZE,
                encoded.key(),
                json,
                KafkaHeaders.toKafka(json == null ? headers.with(PayloadForm.OMITTED) : headers),
                Optional.empty());
    }
}
