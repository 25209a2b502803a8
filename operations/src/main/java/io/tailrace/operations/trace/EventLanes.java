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
import io.tailrace.operations.lanes.LaneView;
import io.tailrace.operations.lanes.LaneView.Location;
import io.tailrace.operations.trace.WaitingKey.Head;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Lists the events that wait in the router, without payloads, by following its state changelog topic. Thread-safe. */
final class EventLanes {

    /** About 30 MB. */
    private static final int MAX_ROWS = 100_000;

    /** How long a view that lacks rows is used before the changelog is read again. */
    private static final Duration PARTIAL_LIFETIME = Duration.ofMinutes(10);

    private final TailraceConfig config;
    private final Secrets secrets;
    private final Clock clock = Clock.systemUTC();
    private final LaneView<Head> view;
    private @Nullable TopicFollower changelog;
    private @Nullable Instant partialUntil;

    /** @param channels {@code events}, or names of subscriptions */
    EventLanes(TailraceConfig config, Set<String> channels) {
        this.view = new LaneView<>((lane, place) -> channels.contains(lane.channel()), this::decode, MAX_ROWS);
        this.config = config;
        this.secrets = config.redact().secrets();
    }

    String topic() {
        return StoredRowPrefix.changelog(config.namespace());
    }

    /** A copy of one lane, with its rows in order. */
    record Queue(LaneKey lane, WaitingKey summary, List<Head> rows) {}

    /** Returns the lanes of all keys and destinations, or only those of one key. */
    synchronized List<Queue> queues(Optional<String> key, List<String> gaps) {
        catchUp(gaps);
        List<Queue> queues = new ArrayList<>();
        view.lanes().forEach((lane, rows) -> {
            WaitingKey summary = summarize(lane, rows);
            if (lane.type() != LaneKey.LaneType.ROW
                    && (key.isEmpty() || summary.key().equals(key))) {
                queues.add(new Queue(lane, summary, List.copyOf(rows.values())));
            }
        });
        return queues;
    }

    /** An event, and the queue in which it waits. */
    record Waiting(Head row, WaitingKey queue) {}

    /** Returns a copy of all waiting events. */
    synchronized List<Waiting> rows(List<String> gaps) {
        catchUp(gaps);
        List<Waiting> rows = new ArrayList<>();
        view.lanes().forEach((key, lane) -> {
            WaitingKey queue = summarize(key, lane);
            lane.values().forEach(row -> rows.add(new Waiting(row, queue)));
        });
        return rows;
    }

    private WaitingKey summarize(LaneKey key, NavigableMap<Location, Head> lane) {
        Optional<String> name = key.type() == LaneKey.LaneType.KEYED ? Optional.of(key.key()) : Optional.empty();
        Head head = lane.firstEntry().getValue();
        return new WaitingKey(key.channel(), key.source(), name, head, lane.size() - 1, partialUntil != null);
    }

    private void catchUp(List<String> gaps) {
        if (changelog == null || (partialUntil != null && clock.instant().isAfter(partialUntil))) {
            changelog = new TopicFollower(config.kafka(), topic(), clock);
        }
        changelog.catchUp(RowTracer.readTimeout(config), this::clear, this::apply);
        if (partialUntil != null) {
            gaps.add("More than %s events waited in the router. Some keys and rows are left out.".formatted(MAX_ROWS));
        }
    }

    private void clear() {
        view.clear();
        partialUntil = null;
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        if (!view.apply(record)) {
            partialUntil = clock.instant().plus(PARTIAL_LIFETIME);
        }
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
                progress);
    }
}
