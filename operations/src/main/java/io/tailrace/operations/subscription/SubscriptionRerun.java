package io.tailrace.operations.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.operations.OpenPatterns;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.subscription.RawEventScan.Event;
import io.tailrace.postgres.CorrectionTable;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * Makes a subscription handle completed events of one source again. It reads the raw topic three times:
 *
 * <ol>
 *   <li>It sets the inbox rows of the events to pending, which blocks their keys.
 *   <li>It does the same for the events that arrived meanwhile and were handled before their key was blocked.
 *   <li>It sends them all to the redelivery topic. No key may continue sooner, or new events would overtake again.
 * </ol>
 *
 * <p>After a crash before the last step, a repeated call or upkeep sends the events. Thread-safe.
 *
 * <p>Resetting consumer offsets instead would require stopped executors and flood the lanes. A round number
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
        /** The raw topic lacks the event or its payload, or its corrected payload was scrubbed. */
        NOT_RETAINED
    }

    private static final Pattern WITHHELD = Pattern.compile("\"withheldEvents\":[1-9]");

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

        // No handler is left for a closed pattern, so its completed events would only be cancelled or set aside.
        SubscriptionConfig taker = OpenPatterns.of(config, subscription).orElse(null);
        if (taker == null) {
            return Map.of();
        }
        return new OperatorDatabase(config.source()).call("rerunning events", connection -> {
            RerunRows rows = new RerunRows(connection, config, subscription.name(), round);
            Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
            try (RawEventScan scan = new RawEventScan(config, taker)) {
                List<Long> firsts = scan.startOffsets();
                AtomicLong unseen = new AtomicLong(
                        hasRecoveryWithheldEvents() ? rows.countScrubbed(taker, firsts, window, Optional.empty()) : 0);
                Set<UUID> scrubbed =
                        new CorrectionTable(config.source().tables()).scrubbedOf(connection, subscription.name());
                long notRetained = rows.countExpired(firsts, window)
                        + scan.read(window, found -> {
                            if (unseen.get() > 0) {
                                unseen.addAndGet(
                                        -rows.countScrubbed(taker, firsts, window, Optional.of(rowsOf(found))));
                            }
                            List<Event> events = withoutNewViolations(without(found, scrubbed), rows);
                            Map<UUID, RerunRows.State> states =
                                    dryRun ? rows.read(rowsOf(events)) : rows.reopen(rowsOf(events));
                            found.forEach(event -> counts.merge(
                                    scrubbed.contains(event.row().id())
                                            ? Outcome.NOT_RETAINED
                                            : stateOf(event, states).outcome(),
                                    1L,
                                    Long::sum));
                        });
                if (!dryRun && (counts.containsKey(Outcome.RERUN) || counts.containsKey(Outcome.UNDER_WAY))) {
                    scan.readOn(window, found -> {
                        List<Event> events = withoutNewViolations(without(found, scrubbed), rows);
                        counts.merge(Outcome.RERUN, (long) rows.reopenOvertakers(rowsOf(events)), Long::sum);
                    });
                    send(scan, window, rows);
                }
                counts.merge(Outcome.NOT_RETAINED, notRetained + Math.max(0, unseen.get()), Long::sum);
            }
            counts.values().removeIf(count -> count == 0);
            return counts;
        });
    }

    /** The raw topic then lacks scrubbed events, although their offsets do not show that. Counting them reads the outbox. */
    private boolean hasRecoveryWithheldEvents() {
        return new OperationsTopic(config)
                .read(OperationsKey.RECOVERY.prefix(config.slot())).values().stream()
                        .anyMatch(WITHHELD.asPredicate());
    }

    /**
     * A record with the id of a handled one may still be on its way to a dead letter. A record that the subscription has
     * handled itself stays, because its contract may be younger.
     */
    private List<Event> withoutNewViolations(List<Event> events, RerunRows rows) throws SQLException {
        Contracts contracts = config.contracts().contracts();
        List<InboxRow> violating = events.stream()
                .filter(event -> event.content().violates(contracts))
                .map(Event::row)
                .toList();
        if (violating.isEmpty()) {
            return events;
        }
        Set<UUID> leftOut = new HashSet<>();
        violating.forEach(row -> leftOut.add(row.id()));
        leftOut.removeAll(rows.findSameRecords(violating));
        return events.stream()
                .filter(event -> !leftOut.contains(event.row().id()))
                .toList();
    }

    private void send(RawEventScan scan, TimeWindow window, RerunRows rows) throws SQLException {
        try (RedeliveryWriter writer = new RedeliveryWriter(config, subscription.name())) {
            scan.read(window, events -> {
                Map<UUID, RerunRows.State> states = rows.read(rowsOf(events));
                for (Event event : events) {
                    RerunRows.State state = stateOf(event, states);
                    if (state.outcome() == Outcome.UNDER_WAY) {
                        writer.add(event.row().withRevision(state.revision()), Optional.of(event.content()));
                    }
                }
                writer.flush();
            });
        }
    }

    private static List<Event> without(List<Event> events, Set<UUID> ids) {
        return events.stream().filter(event -> !ids.contains(event.row().id())).toList();
    }

    private static List<InboxRow> rowsOf(List<Event> events) {
        return events.stream().map(Event::row).toList();
    }

    private static RerunRows.State stateOf(Event event, Map<UUID, RerunRows.State> states) {
        return states.getOrDefault(event.row().id(), new RerunRows.State(Outcome.NOT_IN_INBOX, 0));
    }
}
