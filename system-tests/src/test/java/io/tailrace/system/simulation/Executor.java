package io.tailrace.system.simulation;

import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.claim.Until;
import io.tailrace.executor.intake.DueRecord;
import io.tailrace.executor.settle.Answer;
import io.tailrace.executor.settle.Answers;
import io.tailrace.operations.upkeep.InHand;
import io.tailrace.router.topology.SimulatedRouter.Sent;
import io.tailrace.system.simulation.Step.Execute.End;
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
final class Executor {

    private static final RetryPolicy RETRY = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(600), 3);

    /** A row that is due sooner than this waits in the executor instead of returning to the router. */
    private static final long WAITED_FOR_MILLIS = 1_000;

    private static final ErrorTrail FAILURE = ErrorTrail.of("Failure", "as the history wants it");

    /** The result of processing a record: the finished records and the replies to the router. */
    private record Look(List<DueRecord> finished, List<Sent> answers) {
        private static final Look AGAIN = new Look(List.of(), List.of());
    }

    private final World world;
    private final Channel channel;
    private final RowTable table;
    private final Map<String, Partitions> open = new TreeMap<>();

    Executor(World world, Channel channel) {
        this.world = world;
        this.channel = channel;
        this.table = channel.table();
        List.of(channel.source(), channel.redelivery()).forEach(topic -> open.put(topic, new Partitions(topic)));
    }

    private Row row(UUID id) {
        return channel.isOfEvents() ? world.row(id).handled() : world.row(id);
    }

    boolean reads(String topic) {
        return open.containsKey(topic);
    }

    /** Appends a record from the router to its topic. */
    void send(Sent sent) {
        Objects.requireNonNull(open.get(sent.topic())).append(sent, channel);
    }

    void multiplyPartitions(int factor) {
        Objects.requireNonNull(open.get(channel.source())).multiply(factor);
    }

    InHand inHand() {
        Set<String> keys = new HashSet<>();
        Set<UUID> ids = new HashSet<>();
        open.values()
                .forEach(records -> records.unfinished().forEach(record -> {
                    keys.add(record.row().orderingKey());
                    ids.add(record.row().id());
                }));
        return new InHand(keys, ids);
    }

    /**
     * Processes records in partition order. A record that must be retried blocks the later ones of its key.
     *
     * @param end whether the executor crashes on the last record
     * @return the number of records finished
     */
    int run(int records, End end) throws SQLException {
        int left = records;
        List<List<DueRecord>> readable = open.values().stream()
                .flatMap(topic -> topic.readable().stream())
                .toList();
        for (List<DueRecord> topic : readable) {
            Set<String> blocked = new HashSet<>();
            for (DueRecord head : List.copyOf(topic)) {
                String key = Objects.requireNonNull(head.row().orderingKey());
                if (left == 0) {
                    return records;
                }
                if (!blocked.contains(key) && topic.stream().anyMatch(each -> each.offset() == head.offset())) {
                    left--;
                    boolean isLast = left == 0;
                    if (!process(head, topic, isLast ? end : End.WELL)) {
                        left++;
                        blocked.add(key);
                    }
                }
            }
        }
        return records - left;
    }

    private boolean process(DueRecord head, List<DueRecord> topic, End end) throws SQLException {
        Connection connection = world.database().at(world.now());
        List<DueRecord> behind = topic.stream()
                .filter(each -> each.offset() > head.offset()
                        && Objects.equals(each.row().orderingKey(), head.row().orderingKey())
                        && !each.row().bury())
                .toList();
        Look look = claimed(connection, head, behind);
        world.committed();
        if (end != End.UNSAID) {
            look.answers().forEach(world::answer);
        }
        if (end == End.WELL) {
            topic.removeIf(each -> look.finished().stream().anyMatch(finished -> finished.offset() == each.offset()));
        } else {
            open.values().forEach(Partitions::reassign);
        }
        return !look.finished().isEmpty();
    }

    private Look claimed(Connection connection, DueRecord head, List<DueRecord> behind) throws SQLException {
        Claim claim = table.claim(connection, head.row());
        switch (claim.verdict()) {
            case BUSY, UNSEEN -> {
                connection.rollback();
                return Look.AGAIN;
            }
            case GONE -> {
                connection.rollback();
                return finished(head, Answers.gone(head, claim));
            }
            case SETTLED -> {
                connection.commit();
                return done(head, claim);
            }
            case EARLY -> {
                connection.rollback();
                return claim.waitMillis() < WAITED_FOR_MILLIS
                        ? Look.AGAIN
                        : finished(head, Answers.early(head, claim.theRow(), claim.waitMillis()));
            }
            case REPEAT, DEAD -> {
                return repeated(connection, head, behind, claim);
            }
            case BEHIND -> {
                List<DueRecord> all = new ArrayList<>(List.of(head));
                all.addAll(behind);
                Place own = Objects.requireNonNullElse(
                        claim.theRow().progress().place(), head.row().place());
                Look look = stampBehind(connection, own.packed() - 1, all, claim.met());
                connection.commit();
                return look.finished().contains(head) ? look : Look.AGAIN;
            }
            case RUN -> {
                return mine(connection, head, behind, claim);
            }
            case EXPIRED ->
                throw new IllegalStateException("Unexpected expired lease: the simulation has no external handlers");
        }
        throw new IllegalStateException(claim.verdict() + " is not supported by the simulation");
    }

    private Look repeated(Connection connection, DueRecord head, List<DueRecord> behind, Claim claim)
            throws SQLException {
        CommandRow row = claim.theRow();
        if (row.isDead()) {
            boolean halts = table.halts(connection, head.row());
            connection.rollback();
            return dead(
                    connection,
                    head,
                    Answers.repeated(head, claim),
                    row.progress().turn(),
                    halts);
        }
        if (Answers.hasLeftItsPlace(head, row)) {
            // The row was rescheduled in the meantime and has left its lane.
            connection.rollback();
            return head.released() ? finished(head, Answers.left(head)) : new Look(List.of(head), List.of());
        }
        Place place =
                Objects.requireNonNullElse(row.progress().place(), head.row().place());
        Look followers =
                stampBehind(connection, place.packed(), behind, head.row().id());
        connection.commit();
        return with(finished(head, Answers.repeated(head, claim)), followers);
    }

    /** Rejects, pauses or runs a successfully claimed row. */
    private Look mine(Connection connection, DueRecord head, List<DueRecord> behind, Claim claim) throws SQLException {
        Row row = row(head.row().id());
        if (head.row().bury()) {
            Reason reason = head.headers().reason().orElse(Reason.MALFORMED);
            world.check().buried(row, reason);
            return die(connection, head, claim, 0, reason);
        }
        if (world.application().isPaused(claim.theRow().name())) {
            return waits(
                    connection,
                    head,
                    behind,
                    claim,
                    table.held(connection, claim, claim.theRow().name(), null).orElseThrow());
        }
        char outcome = row.run();
        if (outcome == '.') {
            world.things().ran(row);
            if (!table.completeAndCommit(connection, claim, false)) {
                throw new IllegalStateException(
                        "the claim of " + row + " was lost although there is no other executor");
            }
            world.done(row);
            return done(head, claim);
        }
        table.takeBack(connection);
        if (outcome == 'U') {
            return waits(
                    connection,
                    head,
                    behind,
                    claim,
                    table.waiting(connection, claim, 0, Until.after(Duration.ofMinutes(1)), null)
                            .orElseThrow());
        }
        row.failures++;
        if (outcome == 'R' || row.failures >= RETRY.maxAttempts()) {
            return die(connection, head, claim, 1, outcome == 'R' ? Reason.REJECTED : Reason.RETRIES_EXHAUSTED);
        }
        Until until = Until.after(RETRY.waitAfter(row.failures, 0.5));
        Stamp stamp = table.waiting(connection, claim, 1, until, Answers.lastError(FAILURE))
                .orElseThrow();
        return waits(connection, head, behind, claim, stamp);
    }

    private Look waits(Connection connection, DueRecord head, List<DueRecord> behind, Claim claim, Stamp stamp)
            throws SQLException {
        Look followers = stampBehind(connection, stamp.place().packed(), behind, stamp.id());
        connection.commit();
        world.check().attempts(row(stamp.id()), stamp.attempts());
        return with(
                finished(head, Answers.waits(head, claim.theRow(), stamp, stamp.attempts() > 0 ? FAILURE : null)),
                followers);
    }

    private Look die(Connection connection, DueRecord head, Claim claim, int used, Reason reason) throws SQLException {
        boolean halts = world.application().halts(claim.theRow().name());
        Stamp stamp = table.dead(connection, claim, used, reason, Answers.lastError(FAILURE), halts)
                .orElseThrow();
        connection.commit();
        return dead(connection, head, Answers.dead(head, claim.theRow(), stamp, reason, FAILURE), stamp.turn(), halts);
    }

    private Look dead(Connection connection, DueRecord head, Answer answer, int turn, boolean halts)
            throws SQLException {
        table.announced(connection, List.of(head.row().id()), List.of(turn));
        connection.commit();
        return finished(head, halts ? answer.halting() : answer);
    }

    private Look stampBehind(Connection connection, long after, List<DueRecord> queued, @Nullable UUID met)
            throws SQLException {
        if (queued.isEmpty()) {
            return Look.AGAIN;
        }
        Map<UUID, Stamp> stamps = new HashMap<>();
        String key = Objects.requireNonNull(queued.get(0).row().orderingKey());
        table.behind(connection, key, after, queued.stream().map(DueRecord::row).toList())
                .forEach(stamp -> stamps.put(stamp.id(), stamp));
        List<DueRecord> stamped = queued.stream()
                .filter(each -> stamps.containsKey(each.row().id()))
                .toList();
        return new Look(
                stamped,
                stamped.stream()
                        .map(each -> answer(Answers.behind(
                                each,
                                null,
                                Objects.requireNonNull(stamps.get(each.row().id())),
                                met)))
                        .toList());
    }

    private Look done(DueRecord head, Claim claim) {
        return head.released()
                ? finished(head, Answers.done(head, claim.theRow()))
                : new Look(List.of(head), List.of());
    }

    private Look finished(DueRecord head, Answer answer) {
        return new Look(List.of(head), List.of(answer(answer)));
    }

    private static Look with(Look one, Look other) {
        List<DueRecord> finished = new ArrayList<>(one.finished());
        finished.addAll(other.finished());
        List<Sent> answers = new ArrayList<>(one.answers());
        answers.addAll(other.answers());
        return new Look(finished, answers);
    }

    private Sent answer(Answer answer) {
        return new Sent(channel.retry(), answer.key(), answer.value(), answer.headers());
    }
}
