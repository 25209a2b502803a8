package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.reply.ExecutorReply;
import io.tailrace.operations.progress.InFlightRows;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import io.tailrace.system.simulation.SimulationStep.Execute.End;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the executors of one channel, one record at a time. Claims, stamps and replies use the production code. The
 * control flow mirrors the real workers, without their threads.
 */
final class SimulatedExecutor {

    private static final RetryPolicy RETRY = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(600), 3);

    /** A row that is due sooner than this waits in the executor instead of returning to the router. */
    private static final long MAX_LOCAL_WAIT_MILLIS = 1_000;

    private static final ErrorDetails FAILURE = ErrorDetails.of("Failure", "as the history wants it");

    /** The result of processing a record: the finished records and the replies to the router. */
    private record Processed(List<DueRecord> finished, List<TopicRecord> replies) {
        private static final Processed RETRY_LATER = new Processed(List.of(), List.of());
    }

    private final SimulatedPipeline world;
    private final SimulatedChannel channel;
    private final RowTable table;
    private final Map<String, SimulatedTopic> topics = new TreeMap<>();

    SimulatedExecutor(SimulatedPipeline world, SimulatedChannel channel) {
        this.world = world;
        this.channel = channel;
        this.table = channel.table();
        List.of(channel.source(), channel.redelivery()).forEach(topic -> topics.put(topic, new SimulatedTopic(topic)));
    }

    private ModelRow row(UUID id) {
        return channel.isSubscription() ? world.row(id).requireSubscriptionRow() : world.row(id);
    }

    boolean reads(String topic) {
        return topics.containsKey(topic);
    }

    /** Appends a record from the router to its topic. */
    void send(TopicRecord sent) {
        Objects.requireNonNull(topics.get(sent.topic())).append(sent, channel);
    }

    void multiplyPartitions(int factor) {
        Objects.requireNonNull(topics.get(channel.source())).multiplyPartitions(factor);
    }

    /** The subscriptions' stream is left as it is. */
    void copyUnread(int partitions, boolean isNewCluster) {
        topics.forEach((name, topic) -> {
            if (!channel.isSubscription() || name.equals(channel.redelivery())) {
                topic.copyUnread(partitions, isNewCluster, channel);
            }
        });
    }

    void loseFirstDispatches() {
        Objects.requireNonNull(topics.get(channel.source())).readable().forEach(List::clear);
    }

    void loseRedeliveries() {
        Objects.requireNonNull(topics.get(channel.redelivery())).readable().forEach(List::clear);
    }

    InFlightRows inFlight() {
        Set<String> keys = new HashSet<>();
        Set<UUID> ids = new HashSet<>();
        topics.values()
                .forEach(records -> records.unfinished().forEach(record -> {
                    keys.add(record.row().orderingKey());
                    ids.add(record.row().id());
                }));
        return new InFlightRows(keys, ids);
    }

    /**
     * Processes records in partition order. A record that must be retried blocks the later ones of its key.
     *
     * @param end whether the executor crashes on the last record
     * @return the number of records finished
     */
    int run(int records, End end) throws SQLException {
        int remaining = records;
        List<List<DueRecord>> readable = topics.values().stream()
                .flatMap(topic -> topic.readable().stream())
                .toList();
        for (List<DueRecord> topic : readable) {
            Set<String> blocked = new HashSet<>();
            for (DueRecord head : List.copyOf(topic)) {
                String key = Objects.requireNonNull(head.row().orderingKey());
                if (remaining == 0) {
                    return records;
                }
                if (!blocked.contains(key) && topic.stream().anyMatch(each -> each.offset() == head.offset())) {
                    remaining--;
                    boolean isLast = remaining == 0;
                    if (!process(head, topic, isLast ? end : End.WELL)) {
                        remaining++;
                        blocked.add(key);
                    }
                }
            }
        }
        return records - remaining;
    }

    private boolean process(DueRecord head, List<DueRecord> topic, End end) throws SQLException {
        Connection connection = world.database().connectionAt(world.now());
        List<DueRecord> laterRecords = topic.stream()
                .filter(each -> each.offset() > head.offset()
                        && Objects.equals(each.row().orderingKey(), head.row().orderingKey()))
                .takeWhile(each -> !each.row().rejected())
                .toList();
        Processed result = claimAndHandle(connection, head, laterRecords);
        if (end != End.UNSAID) {
            for (TopicRecord reply : result.replies()) {
                world.reply(reply);
                recordIfDead(head, reply);
            }
        }
        if (world.row(head.row().id()).isCancelRequested) {
            // The worker's transaction may have cancelled the command, and told the router.
            world.captureWal();
        } else {
            world.onCommit();
        }
        if (end == End.WELL) {
            topic.removeIf(each -> result.finished().stream().anyMatch(finished -> finished.offset() == each.offset()));
        } else {
            topics.values().forEach(SimulatedTopic::reassign);
        }
        return !result.finished().isEmpty();
    }

    private Processed claimAndHandle(Connection connection, DueRecord head, List<DueRecord> laterRecords)
            throws SQLException {
        Claim claim = SimulatedTransaction.of(head).claim(table, connection, head);
        return switch (claim.verdict()) {
            case BUSY, UNSEEN -> {
                connection.rollback();
                yield Processed.RETRY_LATER;
            }
            case GONE -> {
                connection.rollback();
                yield finished(head, ExecutorReply.rowGone(head, claim));
            }
            case SETTLED -> {
                connection.commit();
                yield done(head, claim);
            }
            case EARLY -> {
                connection.rollback();
                yield claim.waitMillis() < MAX_LOCAL_WAIT_MILLIS
                        ? Processed.RETRY_LATER
                        : finished(head, ExecutorReply.early(head, claim.requireRow(), claim.waitMillis()));
            }
            case REPEAT, DEAD -> repeatReply(connection, head, laterRecords, claim);
            case BEHIND -> {
                List<DueRecord> all = new ArrayList<>(List.of(head));
                all.addAll(laterRecords);
                Place own = Objects.requireNonNullElse(
                        claim.requireRow().progress().place(), head.row().place());
                Processed result = stampBlocked(connection, own.packed() - 1, all, claim.blockerId());
                connection.commit();
                yield result.finished().contains(head) ? result : Processed.RETRY_LATER;
            }
            case RUN -> handleClaimed(connection, head, laterRecords, claim);
            case EXPIRED ->
                throw new IllegalStateException("Unexpected expired lease: the simulation has no external handlers");
        };
    }

    private Processed repeatReply(Connection connection, DueRecord head, List<DueRecord> laterRecords, Claim claim)
            throws SQLException {
        ClaimedRow row = claim.requireRow();
        if (row.isDead()) {
            boolean stopsKey = table.stopsKey(connection, head.row());
            connection.rollback();
            return announceDead(head, ExecutorReply.fromStoredState(head, claim), stopsKey);
        }
        if (ExecutorReply.wasRescheduled(head, row)) {
            // The row was rescheduled in the meantime and has left its lane.
            connection.rollback();
            return head.isFromLane()
                    ? finished(head, ExecutorReply.rescheduled(head))
                    : new Processed(List.of(head), List.of());
        }
        Place place =
                Objects.requireNonNullElse(row.progress().place(), head.row().place());
        Processed followers = stampBlocked(
                connection, place.packed(), laterRecords, head.row().id());
        connection.commit();
        return merge(finished(head, ExecutorReply.fromStoredState(head, claim)), followers);
    }

    /** Rejects, pauses or runs a successfully claimed row. */
    private Processed handleClaimed(Connection connection, DueRecord head, List<DueRecord> laterRecords, Claim claim)
            throws SQLException {
        ModelRow row = row(head.row().id());
        if (head.row().rejected()) {
            Reason reason = head.headers().reason().orElse(Reason.MALFORMED);
            return markDead(connection, head, claim, 0, reason);
        }
        boolean isPaused = world.application().isPaused(claim.name());
        if (isPaused || !world.limit().tryAcquire()) {
            String hold = isPaused ? claim.name() : world.limit().park(connection, channel.name(), claim.name(), row);
            return commitWaiting(
                    connection,
                    head,
                    laterRecords,
                    claim,
                    table.stamp(connection, claim, new RowDecision.Pause(hold, null), false)
                            .orElseThrow());
        }
        if (claim.requireRow().progress().place() != null) {
            world.checker().checkNotCancelled(row, "runs after waiting");
        }
        char outcome = row.nextOutcome();
        // A shared completion claims the row once more, which a real worker does not.
        if (outcome != '.' || SimulatedTransaction.of(head) != SimulatedTransaction.SHARED) {
            world.application().onRun(row);
        }
        if (outcome == '.') {
            world.dedupModel().onRun(row);
            if (!SimulatedTransaction.of(head).completeAndCommit(table, connection, claim)) {
                throw new IllegalStateException(
                        "the claim of " + row + " was lost although there is no other executor");
            }
            world.onCompleted(row);
            return done(head, claim);
        }
        table.rollbackToSavepoint(connection);
        if (outcome == 'U') {
            return commitWaiting(
                    connection,
                    head,
                    laterRecords,
                    claim,
                    table.stamp(
                                    connection,
                                    claim,
                                    new RowDecision.Wait(
                                            0, RetryTime.after(Duration.ofMinutes(1)), null, Outcome.UNAVAILABLE),
                                    false)
                            .orElseThrow());
        }
        row.failures++;
        if (outcome == 'R' || row.failures >= RETRY.maxAttempts()) {
            return markDead(connection, head, claim, 1, outcome == 'R' ? Reason.REJECTED : Reason.RETRIES_EXHAUSTED);
        }
        RetryTime until = RetryTime.after(RETRY.waitAfter(row.failures, 0.5));
        Stamp stamp = table.stamp(connection, claim, new RowDecision.Wait(1, until, FAILURE, Outcome.FAILED), false)
                .orElseThrow();
        return commitWaiting(connection, head, laterRecords, claim, stamp);
    }

    private Processed commitWaiting(
            Connection connection, DueRecord head, List<DueRecord> laterRecords, Claim claim, Stamp stamp)
            throws SQLException {
        Processed followers = stampBlocked(connection, stamp.place().packed(), laterRecords, stamp.id());
        connection.commit();
        world.checker().checkAttempts(row(stamp.id()), stamp.attempts());
        return merge(
                finished(
                        head,
                        ExecutorReply.waiting(head, claim.requireRow(), stamp, stamp.attempts() > 0 ? FAILURE : null)),
                followers);
    }

    private Processed markDead(Connection connection, DueRecord head, Claim claim, int attemptsUsed, Reason reason)
            throws SQLException {
        boolean stopsKey = world.application().stopsKey(claim.requireRow().name());
        RowDecision.MarkDead dead = new RowDecision.MarkDead(attemptsUsed, reason, FAILURE);
        if (table instanceof CommandTable commands && commands.cancelIfRequested(connection, claim, dead)) {
            connection.commit();
            return done(head, claim);
        }
        world.checker().checkNotCancelled(row(claim.id()), "is dead");
        Stamp stamp = table.stamp(connection, claim, dead, stopsKey).orElseThrow();
        connection.commit();
        return announceDead(head, ExecutorReply.dead(head, claim.requireRow(), stamp, reason, FAILURE), stopsKey);
    }

    /** Like a real executor, marks a dead letter as published only after its reply is in Kafka. */
    private void recordIfDead(DueRecord head, TopicRecord reply) throws SQLException {
        if (reply.headers().kind().filter(RecordKind.DEAD::equals).isPresent()) {
            Connection connection = world.database().connectionAt(world.now());
            int revision = reply.headers().intValue(HeaderName.TURN).orElseThrow();
            table.markDeadLettersPublished(connection, List.of(head.row().id()), List.of(revision));
            connection.commit();
        }
    }

    private Processed announceDead(DueRecord head, ExecutorReply reply, boolean stopsKey) {
        return finished(head, stopsKey ? reply.withStopsKey() : reply);
    }

    private Processed stampBlocked(Connection connection, long after, List<DueRecord> queued, @Nullable UUID blockerId)
            throws SQLException {
        if (queued.isEmpty()) {
            return Processed.RETRY_LATER;
        }
        Map<UUID, Stamp> stamps = new HashMap<>();
        String key = Objects.requireNonNull(queued.get(0).row().orderingKey());
        table.stampBlocked(
                        connection,
                        key,
                        after,
                        queued.stream().map(DueRecord::row).toList())
                .forEach(stamp -> stamps.put(stamp.id(), stamp));
        List<DueRecord> stamped = queued.stream()
                .filter(each -> stamps.containsKey(each.row().id()))
                .toList();
        return new Processed(
                stamped,
                stamped.stream()
                        .map(each -> reply(ExecutorReply.blocked(
                                each,
                                null,
                                Objects.requireNonNull(stamps.get(each.row().id())),
                                blockerId)))
                        .toList());
    }

    private Processed done(DueRecord head, Claim claim) {
        return head.isFromLane()
                ? finished(head, ExecutorReply.done(head, claim.requireRow()))
                : new Processed(List.of(head), List.of());
    }

    private Processed finished(DueRecord head, ExecutorReply reply) {
        return new Processed(List.of(head), List.of(reply(reply)));
    }

    private static Processed merge(Processed one, Processed other) {
        List<DueRecord> finished = new ArrayList<>(one.finished());
        finished.addAll(other.finished());
        List<TopicRecord> replies = new ArrayList<>(one.replies());
        replies.addAll(other.replies());
        return new Processed(finished, replies);
    }

    private TopicRecord reply(ExecutorReply reply) {
        return new TopicRecord(channel.retry(), reply.key(), reply.value(), reply.headers());
    }
}
