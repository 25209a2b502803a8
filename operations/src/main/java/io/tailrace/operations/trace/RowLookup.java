package io.tailrace.operations.trace;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TimeIds;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * The reads behind one answer about one row or many. It reads the router's offsets, its waiting events and the dead
 * letters once, and the audit feed after them. In this order, an event that moves on meanwhile is still seen. Not
 * thread-safe.
 */
public final class RowLookup implements AutoCloseable {

    /** Shared by the rows of {@link #traceAll}, which needs payloads only to mask their secrets in errors. */
    private static final int PAYLOAD_BUDGET_BYTES = 8 << 20;

    private final TailraceConfig config;
    private final Function<SourceConfig, TableRows> tables;
    private final DeadLetterAdmin letters;
    private final Gaps gaps;
    private final Map<TopicPartition, Long> routed = new HashMap<>();
    private final Secrets secrets;
    private @Nullable WaitingEvents waiting;
    private boolean knowsAllWaiting;
    private @Nullable List<DeadLetter> deadLetters;
    private @Nullable Map<Enrollments.Key, Enrollment> enrollments;
    private @Nullable TopicSearch search;
    private @Nullable LetterEnds letterEnds;

    RowLookup(
            TailraceConfig config,
            Function<SourceConfig, TableRows> tables,
            EventLanes lanes,
            DeadLetterAdmin letters) {
        this.config = config;
        this.tables = tables;
        this.letters = letters;
        this.gaps = new Gaps(config.kafka());
        // First, because a source that fails is not read again, so none of its rows is shown without its secrets.
        List<DeclaredSecret> stored = new ArrayList<>();
        forEachSource(source -> stored.addAll(source.secrets()));
        this.secrets = config.redact().with(stored).hidden();
        gaps.attempt(Gaps.KAFKA, () -> {
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                routed.putAll(GroupProgress.read(admin, config.namespace().routerApplicationId())
                        .finishedUpTo());
            }
            int before = gaps.texts.size();
            gaps.attempt(KeySearch.LANES, () -> waiting = lanes.read(gaps.texts));
            knowsAllWaiting = gaps.texts.size() == before;
        });
    }

    public Gaps gaps() {
        return gaps;
    }

    /** Returns the dead letters of all channels, without payloads. */
    public List<DeadLetter> deadLetters() {
        if (deadLetters == null) {
            deadLetters = readLetters(config.channels(), letters::catalog);
        }
        return deadLetters;
    }

    /** Returns the id of the first waiting row of this key in each channel and source. */
    public List<String> heads(String key) {
        List<WaitingKey> queues = new ArrayList<>();
        readWaiting(events -> events.queues(Optional.of(key), Optional.empty(), gaps.texts)
                .forEach(queue -> queues.add(queue.summary())));
        forEachSource(source -> queues.addAll(source.keys(Optional.of(key), gaps.texts)));
        return queues.stream().map(queue -> queue.head().id()).distinct().toList();
    }

    /**
     * See {@link RowTracer#trace}.
     *
     * @param deadline for the scan of the operations topic; the other reads are limited by their size
     */
    public RowTrace trace(String id, boolean withPayload, Deadline deadline) {
        FoundRows found = new FoundRows(DeadLetterIds.rowId(id.strip()));
        addRows(Map.of(found.id, found));
        DeadLetterFilter filter = DeadLetterFilter.ofRows(Set.of(found.id));
        readLetters(
                        found.areCommands() ? List.of(Topics.COMMANDS) : config.channels(),
                        channel -> letters.list(channel, filter))
                .forEach(letter -> found.addLetter(letter, true));
        readTopics(Set.of(found.id), topics -> {
            topics.discover(found);
            List<RowFacts> uncaptured = new ArrayList<>();
            for (RowFacts row : found.rows) {
                if (!topics.addSteps(found, row, passed())) {
                    uncaptured.add(row);
                }
            }
            // Of a row that is gone, the end of its dead letter may be all that is left.
            if (found.rows.isEmpty() || found.mayHaveHadLetter()) {
                addLetterEnds(List.of(found), deadline);
            }
            for (RowFacts row : uncaptured) {
                if (row.channel(row.kind).progress.state() == RowState.UNKNOWN) {
                    gaps.add(
                            "The row is not in the searched part of %s. The engine may not have captured it yet; see tailrace status."
                                    .formatted(topics.rawTopic(row.kind)));
                }
            }
        });
        if (withPayload) {
            forEachSource(source -> source.markRemoved(found));
        }
        return finish(found, withPayload);
    }

    /**
     * Traces many rows together, without payloads, whole errors and the time of their capture.
     *
     * @param records the raw events that the caller has read, by id
     * @param keys by id, the ordering keys that the caller means, in case that several events share the id
     */
    public List<RowTrace> traceAll(
            Collection<String> ids,
            Map<String, RawEvents.Seen> records,
            Map<String, Set<String>> keys,
            Deadline deadline) {
        // In the order of their ids, the rows lie in the order of the topics.
        Map<String, FoundRows> all = new TreeMap<>();
        ids.stream().map(FoundRows::new).forEach(found -> all.put(found.id, found));
        all.forEach((id, found) -> found.keys.addAll(keys.getOrDefault(id, Set.of())));
        addRows(all);
        for (DeadLetter letter : deadLetters()) {
            Optional.ofNullable(all.get(letter.rowId())).ifPresent(found -> found.addLetter(letter, false));
        }
        all.forEach((id, found) -> Optional.ofNullable(records.get(id)).ifPresent(seen -> {
            RowFacts row = found.event(seen.source(), seen.headers());
            row.copies.add(new StoredEvent(seen.headers(), null));
            row.capturedAt = Optional.of(seen.capturedAt());
        }));
        readTopics(
                all.keySet(),
                topics -> all.values().forEach(found -> {
                    if (!deadline.isExpired()) {
                        // Any other id, such as that of a request which caused a row, gives no place to look.
                        found.uuid.flatMap(TimeIds::timeOf).ifPresent(_ -> topics.discover(found));
                        found.rows.forEach(row -> topics.addLastStep(found, row, passed()));
                    } else if (found.rows.stream().anyMatch(TopicFacts::isUnexplainedEvent)) {
                        gaps.add(
                                "The time ran out before the delivery of each event was checked. Look one up by its id.");
                    }
                }));
        // A long operations topic must leave time for the next generations.
        addLetterEnds(
                all.values().stream().filter(FoundRows::mayHaveHadLetter).toList(),
                Deadline.after(deadline.remaining().dividedBy(2)));
        all.values().forEach(found -> found.rows.forEach(row -> row.isBrief = true));
        return all.values().stream().map(found -> finish(found, false)).toList();
    }

    /** Adds what the tables and the router's lanes know. */
    private void addRows(Map<String, FoundRows> all) {
        int maxBytes = Math.min(RowFacts.MAX_PAYLOAD_BYTES, PAYLOAD_BUDGET_BYTES / Math.max(1, all.size()));
        forEachSource(source -> source.addTo(all, maxBytes, gaps.texts));
        readWaiting(events -> events.find(all.keySet(), gaps.texts)
                .forEach(
                        each -> Objects.requireNonNull(all.get(each.row().id())).addWaiting(each.row(), each.queue())));
    }

    private void readWaiting(Consumer<WaitingEvents> read) {
        WaitingEvents events = waiting;
        int before = gaps.texts.size();
        knowsAllWaiting &= events != null
                && gaps.attempt(KeySearch.LANES, () -> read.accept(events))
                && gaps.texts.size() == before;
    }

    private void addLetterEnds(List<FoundRows> rows, Deadline deadline) {
        if (rows.isEmpty() || gaps.hasFailed(Gaps.KAFKA)) {
            return;
        }
        Map<String, FoundRows> byId = rows.stream().collect(Collectors.toMap(found -> found.id, found -> found));
        gaps.attempt("the discarded and expired dead letters", () -> {
            if (letterEnds == null) {
                letterEnds = new LetterEnds(config);
            }
            boolean isInTime = letterEnds.find(byId.keySet(), deadline, end -> {
                // A subscription that was renamed or forgotten has no line in a trace.
                if (config.channels().contains(end.channel())) {
                    Objects.requireNonNull(byId.get(end.rowId()))
                            .addEnd(end, config.eachSource().getFirst().ceSource());
                }
            });
            if (!isInTime) {
                gaps.add("The time ran out before all discards were read, so a discarded row may have another state.");
            }
        });
    }

    private Optional<Enrollment> enrollment(String subscription, String ceSource) {
        if (enrollments == null) {
            enrollments = Map.of();
            gaps.attempt(Gaps.KAFKA, () -> enrollments = readEnrollments());
        }
        return enrollments.entrySet().stream()
                .filter(each -> each.getKey().subscription().equals(subscription)
                        && config.namespace().source(each.getKey().source()).equals(ceSource))
                .map(Map.Entry::getValue)
                .findAny();
    }

    private Map<Enrollments.Key, Enrollment> readEnrollments() {
        try {
            return new Enrollments(config).readAll();
        } catch (TopicAuthorizationException _) {
            // The rest of a trace needs no right to the operations topic.
            return Map.of();
        }
    }

    private void forEachSource(Consumer<TableRows> read) {
        config.eachSource()
                .forEach(source -> gaps.attempt(source.ceSource(), () -> read.accept(tables.apply(source.source()))));
    }

    private List<DeadLetter> readLetters(List<String> channels, Function<String, List<DeadLetter>> read) {
        List<DeadLetter> found = new ArrayList<>();
        if (!gaps.hasFailed(Gaps.KAFKA)) {
            channels.forEach(channel -> gaps.attempt(lettersOf(channel), () -> found.addAll(read.apply(channel))));
        }
        return found;
    }

    static String lettersOf(String channel) {
        return "the dead letters of " + channel;
    }

    private void readTopics(Set<String> ids, Consumer<TopicFacts> read) {
        gaps.attempt(Gaps.KAFKA, () -> {
            if (search == null) {
                search = new TopicSearch(config, RowTracer.readTimeout(config));
            }
            search.lookFor(ids);
            read.accept(new TopicFacts(config.topicNames(), search, routed));
        });
    }

    /** An event has left the router only if it is certain that it neither waits nor is dead. */
    private RowState passed() {
        return knowsAllWaiting && !gaps.hasFailed(lettersOf(Topics.EVENTS)) ? RowState.PASSED : RowState.UNKNOWN;
    }

    private RowTrace finish(FoundRows found, boolean withPayload) {
        for (RowFacts row : found.rows) {
            boolean isRead = !gaps.hasFailed(row.source)
                    && config.eachSource().stream()
                            .anyMatch(source -> source.ceSource().equals(row.source));
            RowFacts.Channel own = row.channel(row.kind);
            if (row.kind.equals(Topics.EVENTS)) {
                RowState withoutInboxRow = switch (own.progress.state()) {
                    case DISCARDED, EXPIRED -> RowState.UNSENT;
                    default -> RowState.UNRECORDED;
                };
                found.addSubscriptions(
                        config, name -> enrollment(name, row.source), row, isRead ? withoutInboxRow : RowState.UNKNOWN);
            } else if (isRead && own.progress.state() == RowState.UNKNOWN) {
                own.progress = own.progress.with(RowState.UNKNOWN, RowProgress.NOT_IN_TABLE);
            }
        }
        Contracts contracts = config.contracts().contracts().withSecrets(secrets);
        return new RowTrace(
                found.id,
                found.rows.stream()
                        .map(row -> row.redact(secrets, contracts, withPayload, found.copiesLike(row)))
                        .toList(),
                gaps.list());
    }

    @Override
    public void close() {
        if (search != null) {
            search.close();
        }
        if (letterEnds != null) {
            letterEnds.close();
        }
    }
}
