package io.tailrace.kafka.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import io.tailrace.kafka.topic.KeyPartitions;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * Keeps the current dead letters of a dead letter topic, with their ids and record keys.
 *
 * <p>A current dead letter that is not the last record of its key is <em>hidden</em>. Compaction would remove it, so
 * the router copies it. Not thread-safe.
 *
 * @param <T> the value kept in memory for each dead letter
 */
public final class DeadLetterLog<T> extends DeadLetterFold {

    private record Entry<T>(String recordKey, T kept) {}

    private final Function<LatestRecord, Optional<T>> mapper;

    private final Map<String, Entry<T>> entriesById = new LinkedHashMap<>();

    /** Maps a record key to the id of its last record, if that record is a dead letter that the mapper kept. */
    private final Map<String, String> lastIdByKey = new HashMap<>();

    /** @param mapper returns empty to drop a dead letter, which then takes no memory */
    public DeadLetterLog(String channel, Function<LatestRecord, Optional<T>> mapper) {
        super(channel);
        this.mapper = mapper;
    }

    public static <T> DeadLetterLog<T> read(
            CompactedTopicReader topic, String channel, Duration timeout, Function<LatestRecord, Optional<T>> mapper) {
        DeadLetterLog<T> log = new DeadLetterLog<>(channel, mapper);
        topic.scan(_ -> true, timeout, log::add);
        return log;
    }

    /**
     * Creates a producer for removing or copying dead letters. All such producers of a topic share a transactional id,
     * so each fences its predecessors. Close it without waiting: a fenced producer waits for a response that never
     * arrives.
     */
    public static KafkaProducer<byte[], byte[]> createProducer(TailraceConfig config, String channel) {
        int maxRequestBytes = config.topics().maxRequestBytes();
        Map<String, Object> settings = KeyPartitions.producerSettings(config);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, config.namespace().replayTransactionalId(channel));
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 30_000);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, maxRequestBytes);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, Math.max(32L << 20, 2L * maxRequestBytes));
        return KafkaClients.producer(settings);
    }

    @Override
    protected void put(String id, String key, LatestRecord record) {
        Optional<T> kept = mapper.apply(record);
        entriesById.remove(id);
        kept.ifPresent(value -> {
            entriesById.put(id, new Entry<>(key, value));
            lastIdByKey.put(key, id);
        });
    }

    @Override
    protected void addLateCopy(String id, String key, LatestRecord record) {
        mapper.apply(record).ifPresent(_ -> lastIdByKey.put(key, id));
    }

    @Override
    protected void remove(String id) {
        entriesById.remove(id);
    }

    @Override
    protected void removeLast(String key) {
        String last = lastIdByKey.get(key);
        if (last != null && isStoredUnder(last, key)) {
            entriesById.remove(last);
        }
    }

    @Override
    protected void forgetLast(String key) {
        lastIdByKey.remove(key);
    }

    @Override
    protected boolean isLast(String rowId, String id) {
        return id.equals(lastIdByKey.get(rowId));
    }

    public int size() {
        return entriesById.size();
    }

    /** Returns the current dead letters, each combined with the record key that its tombstone needs. */
    public <R> List<R> live(BiFunction<T, String, R> withKey) {
        return live(_ -> true, withKey);
    }

    public <R> List<R> live(Predicate<T> filter, BiFunction<T, String, R> withKey) {
        return entriesById.entrySet().stream()
                .filter(each -> filter.test(each.getValue().kept()))
                .map(each -> withKey.apply(
                        each.getValue().kept(),
                        isHidden(each) ? each.getKey() : each.getValue().recordKey()))
                .toList();
    }

    /** Returns the current dead letters without their record keys. */
    public Stream<T> stream() {
        return entriesById.values().stream().map(Entry::kept);
    }

    public List<T> hidden() {
        return entriesById.entrySet().stream()
                .filter(this::isHidden)
                .map(each -> each.getValue().kept())
                .toList();
    }

    /** Returns the keys of copies whose dead letter the router has since removed or rewritten under the row id. */
    public List<String> obsoleteCopies() {
        return lastIdByKey.keySet().stream()
                .filter(key -> key.equals(lastIdByKey.get(key)) && !isStoredUnder(key, key))
                .toList();
    }

    private boolean isHidden(Map.Entry<String, Entry<T>> deadLetter) {
        return !deadLetter.getKey().equals(lastIdByKey.get(deadLetter.getValue().recordKey()));
    }

    private boolean isStoredUnder(String id, String key) {
        Entry<T> entry = entriesById.get(id);
        return entry != null && entry.recordKey().equals(key);
    }
}
