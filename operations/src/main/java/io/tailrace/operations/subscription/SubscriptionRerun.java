package io.tailrace.operations.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.subscription.RawEventScan.Event;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Makes a subscription handle completed events of one source again. It reads the raw topic, sets the events' inbox rows
 * to pending, and then sends the events to the redelivery topic. After a crash between the last two steps, a repeated
 * call or upkeep sends them. Thread-safe.
 *
 * <p>Resetting consumer offsets instead would require stopped executors and overflow the lanes. A round number
 * identifies the rerun, because a relative time window moves between calls. Events without an inbox row are skipped, to
 * respect {@code from: latest}.
 */
public final class SubscriptionRerun {

    /** The outcome of a rerun for one event. */
    public enum Outcome {
        /** Sent to be handled again; in a dry run, it would be. */
        RERUN,
        /** Reopened earlier in this round and still pending; sent again, and handled once. */
        UNDER_WAY,
        /** Handled again in this round or a later one. */
        ALREADY_RERUN,
        /** Waiting, dead or discarded; left unchanged. */
        NOT_COMPLETED,
        /** Never handled by the subscription, or its inbox row has expired. */
        NOT_IN_INBOX,
        /** The raw topic lacks the event or its payload. */
        NOT_RETAINED
    }

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;

    /** @throws OperationFailedException if the subscription is not configured */
    public SubscriptionRerun(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = config.subscriptions().stream()
                .filter(each -> each.name().equals(subscription))
                .findFirst()
                .orElseThrow(
                        () -> new OperationFailedException("there is no subscription '%s'; the configuration has %s"
                                .formatted(subscription, config.subscriptionNames())));
    }

    /**
     * Sends the events and returns without waiting for their handlers.
     *
     * @param window of commit times
     * @param round 1 or more; an event is handled again at most once in a round
     * @param dryRun whether to count only
     * @return the number of events for each outcome that occurred
     * @throws OperationFailedException if the database fails or the raw topic cannot be read; repeat the call
     */
    public Map<Outcome, Long> run(TimeWindow window, int round, boolean dryRun) {
        if (round < 1) {
            throw new IllegalArgumentException("a subscription rerun's round must be 1 or more, is " + round);
        }

        return new OperatorDatabase(config.source()).call("rerunning events", connection -> {
            RerunRows rows = new RerunRows(connection, config, subscription.name(), round);
            Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
            try (RawEventScan scan = new RawEventScan(config, subscription);
                    RedeliveryWriter writer = dryRun ? null : new RedeliveryWriter(config, subscription.name())) {
                long notRetained = rows.countExpired(scan.startOffsets(), window)
                        + scan.read(window, events -> rerunBatch(events, rows, writer, counts));
                if (notRetained > 0) {
                    counts.put(Outcome.NOT_RETAINED, notRetained);
                }
            }
            return counts;
        });
    }

    /** @param writer null in a dry run */
    private static void rerunBatch(
            List<Event> events, RerunRows rows, @Nullable RedeliveryWriter writer, Map<Outcome, Long> counts)
            throws SQLException {
        if (events.isEmpty()) {
            return;
        }
        List<InboxRow> wanted = events.stream().map(Event::row).toList();
        Map<UUID, RerunRows.State> states = writer == null ? rows.read(wanted) : rows.reopen(wanted);
        for (Event event : events) {
            RerunRows.State state = states.getOrDefault(event.row().id(), new RerunRows.State(Outcome.NOT_IN_INBOX, 0));
            counts.merge(state.outcome(), 1L, Long::sum);
            if (writer != null && (state.outcome() == Outcome.RERUN || state.outcome() == Outcome.UNDER_WAY)) {
                writer.add(event.row().withRevision(state.revision()), Optional.of(event.content()));
            }
        }
        if (writer != null) {
            writer.flush();
        }
    }
}
