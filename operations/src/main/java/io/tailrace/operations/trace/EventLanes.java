package io.tailrace.operations.trace;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.read.TopicFollower;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.RowState;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.lanes.LaneIndex;
import io.tailrace.operations.lanes.LaneIndex.Slot;
import io.tailrace.operations.trace.WaitingEvents.Event;
import io.tailrace.operations.trace.WaitingKey.Head;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Follows the changelog of the router's waiting rows, and takes snapshots of the events among them. Thread-safe. */
final class EventLanes {

    /** That many rows are kept decoded, in about 40 MB. Of the others, {@link WaitingEvents} fetches those that it needs. */
    private static final int MAX_DECODED = 100_000;

    /** Each list of keys needs the heads of the lanes, so they have more room. */
    private static final int MAX_DECODED_WITH_HEADS = 150_000;

    /** How long an index that lacks rows is used before the changelog is read again. */
    private static final Duration PARTIAL_LIFETIME = Duration.ofMinutes(10);

    private final TailraceConfig config;
    private final Set<String> channels;
    private final Secrets secrets;
    private final Clock clock = Clock.systemUTC();
    private final LaneIndex index;
    private final Map<Slot, Event> decoded = new HashMap<>();
    private @Nullable TopicFollower changelog;
    private @Nullable Instant partialUntil;

    /** @param channels {@code events}, or names of subscriptions */
    EventLanes(TailraceConfig config, Set<String> channels) {
        this.index = LaneIndex.searchable(channels);
        this.config = config;
        this.channels = channels;
        this.secrets = config.redact().secrets();
    }

    String topic() {
        return StoredRowPrefix.changelog(config.namespace());
    }

    /** Reads the changelog's new records. Throws if Kafka fails. */
    synchronized WaitingEvents read(List<String> gaps) {
        if (changelog == null || (partialUntil != null && clock.instant().isAfter(partialUntil))) {
            changelog = new TopicFollower(config.kafka(), topic(), clock);
        }
        changelog.catchUp(RowTracer.readTimeout(config), this::clear, this::apply);
        if (!index.isComplete()) {
            partialUntil = partialUntil == null ? clock.instant().plus(PARTIAL_LIFETIME) : partialUntil;
            gaps.add("More events waited in the router than fit in memory, so some keys and rows are left out."
                    + " To see them all, raise -Xmx.");
        }
        return new WaitingEvents(
                index.copy(),
                new HashMap<>(decoded),
                new WaitingEvents.Changelog(
                        config.kafka(), topic(), record -> new Event(LaneIndex.laneOf(record), decode(record))),
                this::lanesOf);
    }

    private Set<Long> lanesOf(String key) {
        return config.eachSource().stream()
                .flatMap(source -> channels.stream().map(channel -> LaneKey.of(channel, source.ceSource(), key, "")))
                .map(LaneIndex::hash)
                .collect(Collectors.toSet());
    }

    private void clear() {
        index.clear();
        decoded.clear();
        partialUntil = null;
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        index.apply(record).ifPresent(slot -> {
            decoded.remove(slot);
            if (record.value() == null || decoded.size() >= MAX_DECODED_WITH_HEADS) {
                return;
            }
            Slot head = index.head(slot.lane()).orElseThrow().slot();
            if (decoded.size() < MAX_DECODED || slot.equals(head)) {
                // The rows of a lane share its key.
                Event first = decoded.get(head);
                decoded.put(slot, new Event(first == null ? LaneIndex.laneOf(record) : first.lane(), decode(record)));
            }
        });
    }

    private Head decode(ConsumerRecord<byte[], byte[]> record) {
        StoredRow row = StoredValues.changelogValue(record, StoredRow::read);
        boolean isStopped = row.prefix().state() == io.tailrace.kafka.store.RowState.STOPPED;
        int attempts = row.attempts();
        Headers headers = row.record().headers();
        String name = headers.text(HeaderName.CE_TYPE).orElse("");
        RowState state = isStopped
                ? RowState.STOPPED
                : row.waits() > 0 ? RowState.UNDELIVERABLE : attempts > 0 ? RowState.RETRYING : RowState.DUE;
        Optional<Instant> until = Optional.of(row.notBefore())
                .filter(at -> at > 0 && at < Long.MAX_VALUE)
                .map(Instant::ofEpochMilli);
        String error = headers.text(HeaderName.ERROR_MESSAGE)
                .map(text -> RowFacts.mask(
                        new StoredEvent(headers, row.record().value()), secrets.ofRecord(headers, false), text))
                .orElse("");
        long since = headers.longValue(HeaderName.FIRST_FAILED_AT)
                .orElse(CommitTime.of(headers).orElse(record.timestamp()));
        String detail = switch (state) {
            case UNDELIVERABLE -> headers.text(HeaderName.DESTINATION).orElse("");
            case STOPPED -> headers.text(HeaderName.REASON).orElse("");
            default -> "";
        };
        RowProgress progress = new RowProgress(state, detail, until, attempts, error).withShortError();
        return new Head(
                headers.text(HeaderName.CE_ID).orElse(""),
                name,
                headers.text(HeaderName.CE_TENANTID),
                Instant.ofEpochMilli(since),
                progress,
                progress.error());
    }
}
