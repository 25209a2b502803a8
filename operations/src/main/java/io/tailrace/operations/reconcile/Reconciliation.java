package io.tailrace.operations.reconcile;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeWindow;
import io.tailrace.postgres.Sql;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Sends the unfinished commands and subscription events of one source again, after PostgreSQL or Kafka lost data. It
 * can be interrupted and repeated, and the parts may run meanwhile: the executor's claim lets each row take effect
 * once. Thread-safe.
 */
public final class Reconciliation {

    private static final String SLOT_EXISTS =
            "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ? AND database = current_database())";

    /**
     * The counts of one channel.
     *
     * @param pending pending rows that were sent again
     * @param dead dead rows that were sent to have their dead letter written
     * @param unhandled events that had no inbox row, and were sent
     * @param notInOutbox events that neither inbox nor outbox has: lost by the database, or written by {@code emit}
     * @param unreadable events that were left as they are, because their payload was not found or violates its contract
     * @param scrubbed rows that were ended, because their events have lost their secrets, and Kafka no longer has them
     */
    public record Counts(
            String channel,
            long pending,
            long dead,
            long unhandled,
            long notInOutbox,
            long unreadable,
            long scrubbed) {}

    private final TailraceConfig config;
    private final Clock clock;

    /** @param config restricted to one source */
    public Reconciliation(TailraceConfig config, Clock clock) {
        this.config = config;
        this.clock = clock;
    }

    /**
     * Sends the rows and returns without waiting for their handlers.
     *
     * @param since the commit time from which events without an inbox row are sent; empty to send none of them
     * @param dryRun whether to count only
     * @throws StartRefused if the slot is missing, or the inbox does not reach back to {@code since}
     * @throws io.tailrace.operations.OperationFailedException if a server fails; repeat the call
     */
    public List<Counts> run(Optional<Instant> since, boolean dryRun) {
        since.ifPresent(this::requireInInbox);
        OperatorDatabase database = new OperatorDatabase(config.source());
        if (!dryRun
                && !database.call(
                        "finding the slot", connection -> Sql.isTrue(connection, SLOT_EXISTS, config.slot()))) {
            throw new StartRefused(
                    "Slot %s is missing, so commands cannot reach the router. First run: tailrace engine recover --from-table"
                            .formatted(config.slot()));
        }

        List<Counts> counts = new ArrayList<>();
        counts.add(new CommandReconciler(config.source(), dryRun).run());
        Optional<TimeWindow> window = since.map(start -> new TimeWindow(start, Instant.MAX));
        for (InboxReconciler subscription : InboxReconciler.of(config, config.subscriptions(), dryRun)) {
            counts.add(subscription.runForOpenPatterns(window));
        }
        return List.copyOf(counts);
    }

    /**
     * Like {@link #run(Optional, boolean)}, for one subscription and no commands.
     *
     * @param window the commit times of the events without an inbox row that are sent
     */
    public Counts run(SubscriptionConfig subscription, Optional<TimeWindow> window, boolean dryRun) {
        window.map(TimeWindow::since).ifPresent(this::requireInInbox);
        return InboxReconciler.of(config, subscription, dryRun).run(window);
    }

    /** Like {@link #run(SubscriptionConfig, Optional, boolean)}, with the open patterns in place of the given ones. */
    public Counts runForOpenPatterns(SubscriptionConfig subscription, Optional<TimeWindow> window, boolean dryRun) {
        window.map(TimeWindow::since).ifPresent(this::requireInInbox);
        return InboxReconciler.of(config, subscription, dryRun).runForOpenPatterns(window);
    }

    /** Returns the ids of a subscription's pending and dead events whose payloads neither the raw topic nor the outbox has. */
    public List<UUID> withoutPayload(SubscriptionConfig subscription) {
        return InboxReconciler.of(config, subscription, true).withoutPayload();
    }

    /** An event whose inbox row was purged would look unhandled. The margin allows for a purge during the run. */
    private void requireInInbox(Instant since) {
        Duration retention = config.retention().inbox();
        Instant oldest = config.retention().oldestDeduplicated(clock.instant());
        if (!config.subscriptions().isEmpty() && !retention.isZero() && since.isBefore(oldest)) {
            throw new StartRefused(
                    "Events before %s could be handled twice, because retention removes their inbox rows. Choose a later --since"
                            .formatted(oldest.truncatedTo(ChronoUnit.SECONDS)));
        }
    }
}
