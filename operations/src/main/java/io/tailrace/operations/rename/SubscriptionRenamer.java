package io.tailrace.operations.rename;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.SubscriptionRecords;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.RecordedSubscriptions;
import io.tailrace.operations.OlderParts;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.rename.SubscriptionRows.Open;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.subscription.SubscriptionCleaner;
import io.tailrace.postgres.Commits;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;

/**
 * Renames a subscription whose executors are stopped. Opens its clients for each call. Thread-safe.
 *
 * <table>
 * <caption>The steps, each of which a second run repeats without harm</caption>
 * <tr><td>1</td><td>notes the new name, which stops the old one, holds the new one back, and tells a second run from a taken name</td></tr>
 * <tr><td>2</td><td>hands over the rows and the patterns, in one transaction for each source; from here the new name repeats no event</td></tr>
 * <tr><td>3</td><td>hands over the enrollment and the offsets; the new name keeps the address, which the unread records have</td></tr>
 * <tr><td>4</td><td>sends the pending and dead rows again, because the router keeps them under the old name</td></tr>
 * <tr><td>5</td><td>forgets the old name, whose enrollment has kept the routers addressing until here, and notes the end</td></tr>
 * </table>
 */
public final class SubscriptionRenamer {

    private static final String PREFIX = OperationsKey.RENAMED.prefix();
    private static final String DONE = Renames.DONE;
    private static final long PROGRESS_ROWS = 100_000;

    /**
     * What the new name has taken over.
     *
     * @param topicsLeft the old name's topics, which the operator can delete
     * @param wasDone whether an earlier run had finished, so that this one did nothing
     */
    public record Result(long pending, long dead, long pauses, List<String> topicsLeft, boolean wasDone) {}

    private final TailraceConfig config;
    private final String from;
    private final String to;
    private final Clock clock;
    private final Consumer<String> progress;

    /**
     * @param config with all sources
     * @throws StartRefused if a name is invalid, or the old one is still configured
     */
    public SubscriptionRenamer(TailraceConfig config, String from, String to, Clock clock, Consumer<String> progress) {
        HandOverChecks.requireDistinctNames(from, to);
        if (config.subscriptionNames().contains(from)) {
            throw new StartRefused("subscription %s is still configured: first change its name to %s in 'subscriptions'"
                    .formatted(from, to));
        }
        this.config = config;
        this.from = from;
        this.to = to;
        this.clock = clock;
        this.progress = progress;
    }

    /**
     * @throws StartRefused before any change, if an event could be lost or repeated
     * @throws io.tailrace.operations.OperationFailedException if a step fails; repeat the call
     */
    public Result rename(Replay.OperatorRequest request) {
        OlderParts.refuseIfRunning(config);
        OperationsTopic operations = new OperationsTopic(config);
        Map<String, String> renames = operations.read(PREFIX);
        String noted = renames.getOrDefault(from, "");
        if (noted.equals(to + DONE) && !wasUndoneByRestore()) {
            return new Result(0, 0, 0, List.of(), true);
        }
        if (!noted.isEmpty() && !noted.replace(DONE, "").equals(to)) {
            String other = noted.replace(DONE, "");
            throw new StartRefused("subscription %s was renamed to %s: %srename that one"
                    .formatted(from, other, noted.endsWith(DONE) ? "" : "repeat that interrupted run, and then "));
        }
        renames.forEach((old, next) -> {
            if (!old.equals(from) && (next.equals(from) || next.equals(to))) {
                throw new StartRefused("another rename has not finished: first run tailrace subscriptions rename %s %s"
                        .formatted(old, next));
            }
        });
        SubscriptionCleaner cleaner = new SubscriptionCleaner(config, from);
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            config.eachSource().forEach(one -> HandOverChecks.requireStoppedAndPermitted(one, admin, from));

            if (noted.isEmpty()) {
                requireOnlyTheOldName(admin);
                HandOverChecks.requireRowsOfWaitingEvents(config, from);
            }
            config.eachSource().forEach(one -> HandOverChecks.requirePayloads(one, from, _ -> true, clock));
            List<String> topics = cleaner.forget(new Replay.OperatorRequest(request.id(), request.operator(), true))
                    .topics();
            Open open = countOpen(from).plus(countOpen(to));
            if (!request.dryRun()) {
                HandOverChecks.createTopics(config, admin, to);
                if (noted.isEmpty()) {
                    // The checks take time, and only the note keeps an executor from beginning the new name.
                    requireOnlyTheOldName(admin);
                }
                operations.write(PREFIX, Map.of(from, to));
                config.eachSource().forEach(one -> handOver(one, admin));
                recordNewName();
                cleaner.forget(request);
                operations.write(PREFIX, Map.of(from, to + DONE));
            }
            return new Result(open.pending(), open.dead(), open.pauses(), topics, false);
        }
    }

    /** The old name's start is deleted with the handover of its rows, and no executor stores it again. */
    private boolean wasUndoneByRestore() {
        return config.sources().stream()
                .anyMatch(source -> new OperatorDatabase(source)
                        .call(
                                "looking for subscription " + from,
                                connection -> new SubscriptionRows(connection, source.tables(), from).hasStart()));
    }

    /** Merging two subscriptions would mark events as handled that one of them still owes. */
    private void requireOnlyTheOldName(Admin admin) {
        if (!isKnown(from, admin, SubscriptionRows::exist)) {
            throw new StartRefused(
                    "no subscription %s has ever run: check the name with tailrace status".formatted(from));
        }
        if (isKnown(to, admin, SubscriptionRows::existBeyondFastPath)) {
            throw new StartRefused(
                    "the name %s is or was in use, so it cannot take over from %s: choose another name. %s"
                            .formatted(to, from, Renames.adviceAfterEarlyStart(from)));
        }
    }

    private interface RowCheck {
        boolean test(SubscriptionRows rows) throws SQLException;
    }

    private boolean isKnown(String name, Admin admin, RowCheck check) {
        return config.eachSource().stream()
                .anyMatch(one -> isInKafka(one, name, admin)
                        || new OperatorDatabase(one.source())
                                .call(
                                        "looking for subscription " + name,
                                        connection -> check.test(new SubscriptionRows(
                                                connection, one.source().tables(), name))));
    }

    /** A subscription is enrolled before it begins to read, unless its executors read the destinations. */
    private static boolean isInKafka(TailraceConfig one, String name, Admin admin) {
        return new SubscriptionRecords(one, name).hasBegun(admin)
                || new Enrollments(one).read(name).isPresent();
    }

    private Open countOpen(String name) {
        return config.sources().stream()
                .map(source -> new OperatorDatabase(source)
                        .call(
                                "counting rows of subscription " + name,
                                connection -> new SubscriptionRows(connection, source.tables(), name).countOpen()))
                .reduce(Open.NONE, Open::plus);
    }

    private void handOver(TailraceConfig one, Admin admin) {
        new PatternHistories(one).merge(from, Optional.empty());
        new OperatorDatabase(one.source()).call("renaming subscription " + from, connection -> {
            connection.setAutoCommit(false);
            new SubscriptionRows(connection, one.source().tables(), from).handOverTo(to, rows -> {
                if (rows % PROGRESS_ROWS == 0) {
                    progress.accept("copied %d inbox rows".formatted(rows));
                }
            });
            handOverPatterns(new PatternTable(one.source().tables()), connection);
            Commits.commit(connection);
            return true;
        });
        SubscriptionRecords successor = new SubscriptionRecords(one, to);
        // Once the new name counts as begun, its enrollment and its offsets may have moved on.
        if (isInKafka(one, from, admin) && !successor.hasBegun(admin)) {
            Enrollments enrollments = new Enrollments(one);
            enrollments.read(from).ifPresent(enrollment -> enrollments.write(to, enrollment));
            new SubscriptionRecords(one, from).handOverTo(successor, admin);
        }
        openAwaitedPatterns(one, admin);
        new Reconciliation(one, clock).run(HandOverChecks.named(to), Optional.empty(), false);
    }

    /** The other subscriptions' histories name the old name as the side of a move, or as one that ran beside them. */
    private void handOverPatterns(PatternTable table, Connection connection) throws SQLException {
        for (Map.Entry<String, Patterns> each : table.readAll(connection).entrySet()) {
            boolean isOwn = each.getKey().equals(from);
            for (PatternChange change : each.getValue().changes()) {
                if (isOwn || change.others().contains(from)) {
                    table.copy(connection, isOwn ? to : each.getKey(), change.renaming(from, to));
                }
            }
        }
    }

    /** A release that renames a subscription may also give it a handler, whose events it has published while it waited. */
    private void openAwaitedPatterns(TailraceConfig one, Admin admin) {
        PatternHistories histories = new PatternHistories(one);
        AwaitedPatterns further = AwaitedPatterns.of(
                        to, histories.waits(), wait -> wait.other().equals(from))
                .beyond(histories.read(from).open());
        if (further.waits().isEmpty()) {
            return;
        }
        EventsIntoRows rows = new EventsIntoRows(one, admin, to);
        if (histories.enrollment(to).isEmpty() || rows.isCatchingUp(to)) {
            progress.accept(
                    ("%1$s has yet to catch up, so its further patterns begin at its start. To fetch the events of"
                                    + " its wait, run then: tailrace reconcile --subscription %1$s --since %2$s")
                            .formatted(to, further.waits().getFirst().since().truncatedTo(ChronoUnit.SECONDS)));
            return;
        }
        histories.change(further::open);
        histories.merge(to, Optional.empty());
        histories.awaitRouters(admin, to);
        further.fetch(rows);
        rows.addOwnUnread(rows.streamEnds());
    }

    /** Without this record, the secrets of events that the new name still owes could be scrubbed before it starts. */
    private void recordNewName() {
        RecordedSubscriptions recorded = new RecordedSubscriptions(config);
        Map<String, SubscriptionConfig> all = recorded.read();
        SubscriptionConfig old = all.get(from);
        if (old != null && !all.containsKey(to)) {
            recorded.write(new SubscriptionConfig(to, old.events(), old.from(), old.workers(), old.retry()));
        }
    }
}
