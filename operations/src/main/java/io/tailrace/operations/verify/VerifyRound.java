package io.tailrace.operations.verify;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.verify.Survey.Slice;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One reading of tables and topics: which rows it concerns, and the facts that it has gathered. The first round takes
 * all rows of the window, or of one of its {@linkplain Survey slices}. Later ones take only those that seemed wrong.
 * Times are epoch milliseconds. Single use.
 */
final class VerifyRound implements AutoCloseable {

    /** A larger difference between the clocks than the first margin only costs another round, up to this much. */
    static final Duration LAST_MARGIN = Duration.ofMinutes(15);

    private enum Stage {
        SURVEY,
        FIRST,
        NARROW,
        LAST
    }

    /** The names of a window are few, unless a fault makes them up. */
    private static final int MAX_CACHED_NAMES = 4_096;

    private static final Set<Fact.Kind> STATE =
            EnumSet.of(Fact.Kind.UNREAD, Fact.Kind.STORED, Fact.Kind.DEAD_LETTER, Fact.Kind.TOMBSTONE);

    private final long since;
    private final long until;
    private final Stage stage;
    private final Duration margin;
    private final Predicate<UUID> ids;
    private final boolean hasInboxSuspects;
    private final Ledger ledger = Ledger.byId(Ledger.MEMORY_BYTES);
    private final Map<String, Integer> suffixVersions = new HashMap<>();
    private final Set<String> channelsWithOlderRows = new HashSet<>();
    private @Nullable Survey survey;
    private Slice slice = Slice.ALL;
    private boolean takesUnfinished;

    private VerifyRound(
            Stage stage, long since, long until, Duration margin, Predicate<UUID> ids, boolean hasInboxSuspects) {
        this.stage = stage;
        this.since = since;
        this.until = until;
        this.margin = margin;
        this.ids = ids;
        this.hasInboxSuspects = hasInboxSuspects;
    }

    static VerifyRound first(long since, long until, VerifyRequest request) {
        return new VerifyRound(Stage.FIRST, since, until, request.margin(), _ -> true, false);
    }

    /** Tells the survey what it meets, and keeps no facts. */
    static VerifyRound survey(long since, long until, VerifyRequest request, Survey survey) {
        VerifyRound round = new VerifyRound(Stage.SURVEY, since, until, request.margin(), _ -> true, false);
        round.survey = survey;
        return round;
    }

    /** The first round for one slice. */
    static VerifyRound slice(long since, long until, VerifyRequest request, Survey survey, Slice slice) {
        VerifyRound round =
                new VerifyRound(Stage.FIRST, since, until, request.margin(), id -> slice.overlaps(Slice.of(id)), false);
        round.survey = survey;
        round.slice = slice;
        return round;
    }

    /** Reads no further back than the first round. It can clear a suspect, but not report one. */
    static VerifyRound narrow(long since, long until, VerifyRequest request, Set<UUID> suspects) {
        return new VerifyRound(Stage.NARROW, since, until, request.margin(), suspects::contains, false);
    }

    static VerifyRound last(long since, long until, Set<UUID> suspects, boolean hasInboxSuspects) {
        return new VerifyRound(Stage.LAST, since, until, LAST_MARGIN, suspects::contains, hasInboxSuspects);
    }

    long since() {
        return since;
    }

    long until() {
        return until;
    }

    boolean isFirst() {
        return stage == Stage.SURVEY || stage == Stage.FIRST;
    }

    boolean isLast() {
        return stage == Stage.LAST;
    }

    long readFrom() {
        return since - margin.toMillis();
    }

    /** A later copy of an event brings its inbox row into the window, which may have waited or been dead for long. */
    long readInboxStateFrom(String subscription) {
        return hasInboxSuspects ? 0 : readStateFrom(subscription);
    }

    /** All channels share the changelog of the lanes. */
    long readLanesFrom() {
        return hasInboxSuspects || hasOlderRows() ? 0 : readFrom();
    }

    /** Extends this round to the rows that wait or are dead, whatever their age. */
    void takeUnfinished() {
        takesUnfinished = true;
    }

    boolean takesUnfinished() {
        return takesUnfinished;
    }

    /** From when on to read the topics that hold a channel's waiting and dead rows. */
    long readStateFrom(String channel) {
        return hasOlderRows(channel) ? 0 : readFrom();
    }

    /** From when on to read what no table points to: the dead letters of events, and the accepted findings. */
    long readUnlistedFrom() {
        return takesUnfinished ? 0 : readFrom();
    }

    /** Whether a table has an unfinished row from before the window. */
    boolean hasOlderRows() {
        return !channelsWithOlderRows.isEmpty();
    }

    boolean hasOlderRows(String channel) {
        return channelsWithOlderRows.contains(channel);
    }

    /** Whether only {@link #takeUnfinished} has brought this fact about an event. It may be of an earlier event with the id. */
    boolean isOlderEvent(Fact fact) {
        return takesUnfinished
                && fact.time() < readFrom()
                && fact.channel().equals(Topics.EVENTS)
                && STATE.contains(fact.kind());
    }

    boolean contains(long time) {
        return time >= since && time < until;
    }

    boolean includes(UUID id) {
        return ids.test(id);
    }

    /** Contains all ids that this round includes. */
    Slice ids() {
        return slice;
    }

    void locate(UUID id, ConsumerRecord<?, ?> record) {
        if (survey != null && stage == Stage.SURVEY) {
            survey.locate(id, new TopicPartition(record.topic(), record.partition()), record.offset());
        }
    }

    /** Returns the first offset, from the given one, that may hold a record with one of this round's ids. */
    long nextOffset(TopicPartition partition, long offset) {
        return survey == null || stage == Stage.SURVEY ? offset : survey.next(slice, partition, offset);
    }

    /** Only the last round prints rows. In the first, their keys would fill the memory. */
    String printable(String key) {
        return isFirst() ? "" : key;
    }

    /** The version of an event: the one that it states, else that of its name, else 1. */
    int version(String name, OptionalInt stated) {
        if (suffixVersions.size() > MAX_CACHED_NAMES) {
            suffixVersions.clear();
        }
        return stated.orElseGet(() -> suffixVersions.computeIfAbsent(
                name,
                _ -> RowName.event(name)
                        .name()
                        .map(each -> each.suffixVersion().orElse(1))
                        .orElse(1)));
    }

    void add(Fact fact) {
        if (fact.kind() == Fact.Kind.UNFINISHED && fact.time() < since) {
            channelsWithOlderRows.add(fact.channel());
        }
        if (survey != null && stage == Stage.SURVEY) {
            survey.count(fact.id());
        } else if (includes(fact.id())) {
            ledger.add(fact);
        }
    }

    /** Hands over all facts of some ids at a time. */
    void drain(Ledger.Visitor<SQLException> visitor) throws SQLException {
        ledger.drain(visitor);
    }

    @Override
    public void close() {
        ledger.close();
    }
}
