package io.tailrace.executor.run;

import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.intake.DueRecord;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import io.tailrace.executor.metric.ExecutorMetrics.StepBack;
import io.tailrace.executor.run.Step.Commit;
import io.tailrace.executor.settle.Answer;
import io.tailrace.executor.settle.Answers;
import io.tailrace.executor.settle.Replies;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes an outcome to the claimed row, ends the transaction, and prepares the reply to the router.
 *
 * <p>A reply's age counts from before the commit, because the process may be suspended during the commit. Thread-safe.
 */
final class Stamper {

    /** Blocked rows that one statement stamps. */
    private static final int MAX_BLOCKED = 1000;

    /** A row that is due sooner waits in its queue instead of returning to the router. */
    private static final Duration LOCAL_WAIT = Duration.ofSeconds(1);

    private final RowTable table;
    private final Replies replies;
    private final RunRules rules;
    private final ExecutorMetrics metrics;
    private final OutcomeLog log;

    Stamper(Channel channel) {
        this.table = channel.table();
        this.replies = channel.replies();
        this.rules = channel.rules();
        this.metrics = channel.metrics();
        this.log = new OutcomeLog(channel);
    }

    /** Commits the completion with the handler's writes. Empty if the claim is lost; the caller must then roll back. */
    Optional<Step> complete(Connection connection, Task task, Claim claim, boolean async) throws SQLException {
        boolean committed = rules.secrets().stayIn(claim.name())
                ? table.release(connection) && completeAndScrub(connection, claim)
                : table.completeAndCommit(connection, claim, async);
        if (!committed) {
            return Optional.empty();
        }
        log.completed(claim);
        return Optional.of(done(task, claim).with(async ? Commit.ASYNC : Commit.FLUSHED));
    }

    Step completeExternal(Connection connection, Task task, Claim claim) throws SQLException {
        if (!completeAndScrub(connection, claim)) {
            throw claimLost();
        }
        log.completed(claim);
        return done(task, claim);
    }

    private boolean completeAndScrub(Connection connection, Claim claim) throws SQLException {
        if (!table.complete(connection, claim)) {
            return false;
        }
        rules.secrets().scrub(connection, claim.id(), claim.name());
        connection.commit();
        return true;
    }

    /** Carries out any decision except {@link Decision.Run} and {@link Decision.Repeat}. */
    Step stamp(Connection connection, KeyBatch batch, Claim claim, Decision decision) throws SQLException {
        Task task = batch.current();
        if (decision instanceof Decision.Report) {
            return report(connection, batch, claim);
        }
        if (decision instanceof Decision.Forward to) {
            connection.rollback();
            return answer(task, Answers.forwarded(task.record(), to.partition(), to.forwardedBy()));
        }
        CommandRow row = claim.theRow();
        boolean stopsKey = row.orderingKey() != null && rules.config().haltsKey(row.name());
        Stamp stamp = write(connection, table, claim, decision, stopsKey);
        Step step;
        if (decision instanceof Decision.Die die) {
            Answer answer = Answers.dead(task.record(), row, stamp, die.reason(), die.trail());
            step = commitDead(connection, task, stopsKey ? answer.halting() : answer, stamp.turn());
        } else {
            Answer answer = Answers.waits(task.record(), row, stamp, decision.trail());
            step = commitWaiting(connection, batch, claim, stamp.place(), answer);
        }
        log.stamped(row, stamp, decision, stopsKey);
        return step;
    }

    /** Stamps the row as waiting, paused or dead, and leaves the transaction open. */
    static Stamp write(Connection connection, RowTable table, Claim claim, Decision decision, boolean stopsKey)
            throws SQLException {
        Optional<Stamp> stamp;
        if (decision instanceof Decision.Wait wait) {
            stamp = table.waiting(connection, claim, wait.used(), wait.until(), decision.lastError());
        } else if (decision instanceof Decision.Hold hold) {
            stamp = table.held(connection, claim, hold.name(), decision.lastError());
        } else if (decision instanceof Decision.Die die) {
            stamp = table.dead(connection, claim, die.used(), die.reason(), decision.lastError(), stopsKey);
        } else {
            throw new IllegalArgumentException("nothing is stamped for " + decision);
        }
        return stamp.orElseThrow(Stamper::claimLost);
    }

    private Step commitDead(Connection connection, Task task, Answer answer, int revision) throws SQLException {
        long asOf = System.nanoTime();
        connection.commit();
        return Step.finished(task, () -> replies.sendDead(task, answer, revision, asOf));
    }

    /** The queued rows of a waiting row's key are stamped as blocked in the same transaction. */
    private Step commitWaiting(Connection connection, KeyBatch batch, Claim claim, Place place, Answer answer)
            throws SQLException {
        Map<Task, Answer> blocked = stampBlocked(connection, claim, place.packed(), blockable(batch), claim.id());
        return commit(connection, Map.of(batch.current(), answer), blocked);
    }

    private Step report(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        Task task = batch.current();
        return switch (claim.verdict()) {
            case BUSY -> backOff(connection, task, StepBack.BUSY);
            case UNSEEN -> backOff(connection, task, StepBack.UNSEEN);
            case EARLY -> notDue(connection, task, claim);
            case GONE -> {
                connection.rollback();
                log.gone(task, claim);
                yield answer(task, Answers.gone(task.record(), claim));
            }
            case SETTLED -> alreadyDone(connection, task, claim);
            case REPEAT, DEAD -> repeatAnswer(connection, batch, claim);
            case BEHIND -> blocked(connection, batch, claim);
            case RUN, EXPIRED -> throw new IllegalArgumentException(claim.verdict() + " needs a decision");
        };
    }

    private Step backOff(Connection connection, Task task, StepBack why) throws SQLException {
        connection.rollback();
        return Step.backOff(task, why, metrics);
    }

    private Step notDue(Connection connection, Task task, Claim claim) throws SQLException {
        long asOf = System.nanoTime();
        connection.rollback();
        if (claim.waitMillis() < LOCAL_WAIT.toMillis()) {
            metrics.steppedBack(StepBack.EARLY);
            return Step.again(Duration.ofMillis(Math.max(1, claim.waitMillis())));
        }
        log.count(claim.name(), Outcome.EARLY);
        Answer answer = Answers.early(task.record(), claim.theRow(), claim.waitMillis());
        return Step.finished(task, () -> replies.send(task, answer, asOf));
    }

    private Step alreadyDone(Connection connection, Task task, Claim claim) throws SQLException {
        // A row that was cancelled before its run still has its secrets.
        boolean scrubbed = rules.secrets().scrub(connection, claim.id(), claim.name());
        // Committing the row lock flushes another worker's asynchronous completion.
        if (scrubbed || table.commitsLazily()) {
            connection.commit();
        } else {
            connection.rollback();
        }
        log.count(claim.name(), Outcome.SETTLED);
        return done(task, claim);
    }

    /** The row has a newer stamp, whose reply may have been lost. */
    private Step repeatAnswer(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        Task task = batch.current();
        CommandRow row = claim.theRow();
        log.count(row.name(), Outcome.REPEATED);
        if (row.isDead()) {
            // The row decides: the configuration may have changed, or an operator has skipped the row.
            boolean stopsKey = table.halts(connection, task.record().row());
            Answer dead = Answers.repeated(task.record(), claim);
            Answer answer = stopsKey ? dead.halting() : dead;
            long asOf = System.nanoTime();
            connection.rollback();
            return Step.finished(
                    task, () -> replies.sendDead(task, answer, row.progress().turn(), asOf));
        }
        if (Answers.hasLeftItsPlace(task.record(), row)) {
            // The command was rescheduled, and the router has a later record of it.
            connection.rollback();
            return answerLane(task, () -> Answers.left(task.record()));
        }
        Answer answer = withKeyPolicy(Answers.repeated(task.record(), claim), row.name());
        return commitWaiting(connection, batch, claim, placeOf(task, claim), answer);
    }

    /** An earlier row of the key waits, so this row and the queued ones wait too. */
    private Step blocked(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        Task task = batch.current();
        List<Task> queued = new ArrayList<>(List.of(task));
        queued.addAll(blockable(batch));
        Map<Task, Answer> blocked =
                stampBlocked(connection, claim, placeOf(task, claim).packed() - 1, queued, claim.met());
        Step step = commit(connection, Map.of(), blocked);
        // The row may have changed between two statements; the next claim finds out how.
        return blocked.containsKey(task) ? step : Step.backOff(task, StepBack.BUSY, metrics);
    }

    /** A row that the router has rejected does not wait. Its own claim stamps it dead. */
    private static List<Task> blockable(KeyBatch batch) {
        return batch.following(MAX_BLOCKED).stream()
                .filter(task -> !task.record().row().bury())
                .toList();
    }

    private Map<Task, Answer> stampBlocked(
            Connection connection, Claim claim, long after, List<Task> queued, @Nullable UUID blocker)
            throws SQLException {
        String key = claim.theRow().orderingKey();
        if (key == null) {
            return Map.of();
        }
        List<ClaimRequest> requests =
                queued.stream().map(task -> task.record().row()).toList();
        Map<UUID, Stamp> stamps = new HashMap<>();
        // After a failover two records of one row may both pass the fence. The later stamp counts.
        table.behind(connection, key, after, requests).forEach(stamp -> stamps.put(stamp.id(), stamp));
        Map<Task, Answer> answers = new LinkedHashMap<>();
        for (Task task : queued) {
            DueRecord record = task.record();
            Stamp stamp = stamps.get(record.row().id());
            if (stamp != null) {
                answers.put(task, withKeyPolicy(Answers.behind(record, null, stamp, blocker), record.name()));
            }
        }
        return answers;
    }

    private Step commit(Connection connection, Map<Task, Answer> head, Map<Task, Answer> blocked) throws SQLException {
        Map<Task, Answer> answers = new LinkedHashMap<>(head);
        answers.putAll(blocked);
        long asOf = System.nanoTime();
        connection.commit();
        return Step.finished(List.copyOf(answers.keySet()), () -> {
            blocked.keySet().forEach(task -> log.count(task.record().name(), Outcome.BEHIND));
            answers.forEach((task, answer) -> replies.send(task, answer, asOf));
        });
    }

    /** When a lane overflows, the router must know whether a blocked row's dead letter would stop the key. */
    private Answer withKeyPolicy(Answer answer, String name) {
        return answer.kind() == Kind.BEHIND && rules.config().haltsKey(name) ? answer.halting() : answer;
    }

    private Step done(Task task, Claim claim) {
        return answerLane(task, () -> Answers.done(task.record(), claim.theRow()));
    }

    /** The router awaits a reply only for a row that it dispatched from a lane. */
    private Step answerLane(Task task, Supplier<Answer> answer) {
        return task.record().released() ? answer(task, answer.get()) : Step.finished(task, task::pass);
    }

    /** Sends a reply that never becomes outdated. */
    private Step answer(Task task, Answer answer) {
        return Step.finished(task, () -> replies.send(task, answer));
    }

    private static Place placeOf(Task task, Claim claim) {
        Place stored = claim.theRow().progress().place();
        return stored != null ? stored : task.record().row().place();
    }

    /** The claim holds the row lock, so this means a bug or a write that bypassed the SQL functions. */
    private static SQLException claimLost() {
        return new SQLException("this transaction no longer holds the claim");
    }
}
