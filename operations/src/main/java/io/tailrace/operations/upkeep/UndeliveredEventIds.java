package io.tailrace.operations.upkeep;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.SetAside;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicFollower;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.subscription.KnownSubscriptions;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.progress.UnreadEvents;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the events that are dead, wait in the router, or are unread in a topic. Each of them is or may become a dead letter
 * that only its outbox row can complete. Once a subscription has read an event, its inbox row tells the same. The events
 * that were {@linkplain SetAside set aside} are left to those rows, because there may be any number of them.
 *
 * <p>The places are read in the direction in which an event travels, so one that moves meanwhile is met further on. An id
 * of another source at worst keeps a row longer. A backlog is read to its end, in as many turns as that takes, because an
 * old event that has waited in the router can follow young ones.
 *
 * <p>One instance per retention pass; not thread-safe.
 */
final class UndeliveredEventIds {

    private static final Logger LOG = LoggerFactory.getLogger(UndeliveredEventIds.class);

    /** Leaves three quarters of the heap to the handlers. A dead letter or waiting row takes up to 400 bytes. */
    private static final int MAX_EVENTS =
            (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 4 / 400);

    /** Covers the length of a pass, and the time between a row's insert and its commit. */
    private static final Duration AGE_MARGIN = Duration.ofDays(1);

    private final TailraceConfig config;
    private final InstantSource clock;
    private final Map<String, TopicFollower> letterTopics = new HashMap<>();
    private final Set<UUID> ids = new HashSet<>();

    /** The places that are left to read, in order. Each returns false if it needs another turn. */
    private final Deque<Predicate<Turn>> places = new ArrayDeque<>();

    /** What is left of the backlog that the last turn was reading. */
    private @Nullable Range unread;

    private record Range(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            Predicate<ConsumerRecord<byte[], byte[]>> isWanted,
            boolean isContinued) {}

    private record Turn(Admin admin, TopicScanner scanner, Deadline end) {}

    UndeliveredEventIds(TailraceConfig config, InstantSource clock) {
        this.config = config;
        this.clock = clock;
        places.add(_ -> readLetters(Topics.EVENTS));
        config.subscriptionNames().forEach(name -> places.add(_ -> readLetters(name)));
        places.add(this::readRouter);
        places.add(turn -> readLanes(turn.scanner()));
        places.add(_ -> addSubscriptions());
    }

    /**
     * Continues the search, and returns whether it has read all places.
     *
     * @param length after this time, a backlog is left for the next call
     * @throws OperationFailedException if the events do not fit in memory
     */
    boolean search(Duration length) {
        if (places.isEmpty()) {
            return true;
        }
        try (Admin admin = KafkaClients.admin(config.kafka());
                TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            Turn turn = new Turn(admin, scanner, Deadline.after(length));
            while (!places.isEmpty() && places.element().test(turn)) {
                places.remove();
            }
            return places.isEmpty();
        }
    }

    /** Returns the ids, with those of the dead letters that were written since the {@link #search} began. */
    Set<UUID> withNewLetters() {
        letterTopics
                .values()
                .forEach(topic -> topic.catchUp(TopicScanner.READ_TIMEOUT, () -> {}, record -> {
                    if (record.key() != null
                            && record.value() != null
                            && !SetAside.isLetter(KafkaHeaders.fromKafka(record.headers()))) {
                        add(DeadLetterIds.rowId(Bytes.of(record.key()).utf8()));
                    }
                }));
        return ids;
    }

    private boolean readLetters(String channel) {
        TopicFollower topic =
                new TopicFollower(config.kafka(), config.topicNames().deadLetters(channel), clock);
        DeadLetterLog<Boolean> letters = new DeadLetterLog<>(
                channel, letter -> SetAside.isLetter(letter.headers()) ? Optional.empty() : Optional.of(true));
        topic.catchUp(TopicScanner.READ_TIMEOUT, () -> {}, record -> {
            letters.add(record);
            if (ids.size() + letters.size() > MAX_EVENTS) {
                throw tooMany("Replay or discard the dead letters of " + channel);
            }
        });
        letters.live((_, key) -> DeadLetterIds.rowId(key)).forEach(this::add);
        letterTopics.put(channel, topic);
        return true;
    }

    private boolean readRouter(Turn turn) {
        Topics topics = config.topicNames();
        List<TopicPartition> inputs = Stream.of(topics.rawEvents(), topics.retry(Topics.EVENTS))
                .flatMap(topic -> turn.scanner().partitionsIfAny(topic).stream())
                .toList();
        String group = config.namespace().routerApplicationId();
        if (unread == null) {
            GroupProgress progress = new OffsetCheckpoint(config, group).progress(turn.admin());
            unread = rangeOf(progress.only(inputs::contains).including(inputs), ends -> ends, _ -> true);
        }
        return readUnread(turn, unread, group, "Let the router catch up");
    }

    private boolean readLanes(TopicScanner scanner) {
        String changelog = StoredRowPrefix.changelog(config.namespace());
        // One partition at a time, to need less memory.
        for (TopicPartition partition : scanner.partitionsIfAny(changelog)) {
            LaneView<String> lanes = new LaneView<>(
                    StoredValues::changelogKey,
                    (lane, _) -> lane.channel().equals(Topics.EVENTS),
                    record -> StoredValues.changelogValue(record, StoredRow::read)
                            .record()
                            .text(HeaderName.CE_ID),
                    MAX_EVENTS - ids.size());
            new CompactedTopicReader(config.kafka(), changelog)
                    .scan(each -> each == partition.partition(), TopicScanner.READ_TIMEOUT, record -> {
                        if (!lanes.apply(record)) {
                            throw tooMany("Free the events that wait in the router, which 'tailrace status' shows");
                        }
                    });
            lanes.lanes().values().forEach(lane -> lane.values().forEach(this::add));
        }
        return true;
    }

    /** Includes those whose executors are down, which the configuration of a pass lacks. */
    private boolean addSubscriptions() {
        KnownSubscriptions.read(config).names().forEach(name -> places.add(turn -> readSubscription(turn, name)));
        return true;
    }

    private boolean readSubscription(Turn turn, String name) {
        String group = config.namespace().executorGroup(name, config.source().name());
        try {
            if (unread == null) {
                // Without an enrollment, the patterns with which the subscription will go on are not known.
                UnreadEvents events = Optional.ofNullable(
                                KnownSubscriptions.read(config).enrolled().get(name))
                        .map(enrollment -> UnreadEvents.of(turn.admin(), config, name, enrollment))
                        .orElseGet(() ->
                                UnreadEvents.inDestinations(turn.admin(), config, name, List.of(RoutePattern.ALL)));
                unread = rangeOf(events.progress(), events::limit, events::takes);
            }
            return readUnread(
                    turn,
                    unread,
                    group,
                    "Let subscription %s catch up, or run 'tailrace subscriptions forget %s' if it was removed"
                            .formatted(name, name));
        } catch (AuthorizationException e) {
            LOG.debug("Cannot read the backlog of {}, so its unread events keep no rows", group, e);
            unread = null;
            return true;
        }
    }

    private Range rangeOf(
            GroupProgress progress,
            UnaryOperator<Map<TopicPartition, Long>> limit,
            Predicate<ConsumerRecord<byte[], byte[]>> isWanted) {
        Map<TopicPartition, Long> from = progress.finishedUpTo();
        Map<TopicPartition, Long> ends =
                from.isEmpty() ? Map.of() : AdminCalls.highWatermarks(config.kafka(), List.copyOf(from.keySet()));
        return new Range(from, limit.apply(ends), isWanted, false);
    }

    /** Returns whether the group's backlog was read to its end. */
    private boolean readUnread(Turn turn, Range range, String group, String remedy) {
        long old = clock.instant()
                .minus(config.retention().done())
                .plus(AGE_MARGIN)
                .toEpochMilli();
        AtomicBoolean hasRead = new AtomicBoolean();
        Predicate<TopicPartition> isTurnOver = _ -> hasRead.get() && turn.end().isExpired();
        ScanResult result = turn.scanner()
                .scan(range.from(), range.ends(), ScanLimit.idle(TopicScanner.READ_TIMEOUT), isTurnOver, record -> {
                    hasRead.set(true);
                    Headers headers = KafkaHeaders.fromKafka(record.headers());
                    if (mayBePurged(headers, old) && range.isWanted().test(record)) {
                        headers.text(HeaderName.CE_ID).ifPresent(this::add);
                        if (ids.size() > MAX_EVENTS) {
                            throw tooMany(remedy);
                        }
                    }
                });
        result.throwIfTimedOut();
        if (result.isComplete()) {
            unread = null;
            return true;
        }
        if (!range.isContinued()) {
            LOG.info(
                    "Old events are deleted only after upkeep has read the long backlog of {}. {}: source={}",
                    group,
                    remedy,
                    config.source().name());
        }
        Map<TopicPartition, Long> ends = new HashMap<>(range.ends());
        ends.keySet().retainAll(result.stoppedAt().keySet());
        unread = new Range(result.stoppedAt(), ends, range.isWanted(), true);
        return false;
    }

    /** Leaves out the young events, which make up most of a large backlog, and the records that only report a state. */
    private static boolean mayBePurged(Headers headers, long old) {
        return headers.kind()
                        .filter(kind -> kind == RecordKind.DONE || kind == RecordKind.CONTROL)
                        .isEmpty()
                && (headers.text(HeaderName.REPLAY_ID).isPresent()
                        || CommitTime.of(headers).orElse(Long.MIN_VALUE) < old);
    }

    private static OperationFailedException tooMany(String remedy) {
        return new OperationFailedException(
                "old events and inbox rows are not deleted, because more than %d undelivered events do not fit in memory. %s, or raise -Xmx"
                        .formatted(MAX_EVENTS, remedy));
    }

    private void add(String rowId) {
        OperatorDatabase.parseUuid(rowId).ifPresent(ids::add);
    }
}
